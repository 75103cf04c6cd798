package io.garboard.core.metrics;

import io.garboard.core.command.AuthChange;
import io.garboard.core.command.Command;

/** Maps commands to their metric labels. Commands that etcd also has use etcd's label. */
public final class OperationNames {

    private OperationNames() {}

    public static String of(Command command) {
        return switch (command.getBodyCase()) {
            case AUTH_CHANGE -> of(command.getAuthChange());
            case PUT -> "Put";
            case DELETE_RANGE -> "DeleteRange";
            case TXN -> "Txn";
            case COMPACTION -> "Compaction";
            case LEASE_GRANT -> "LeaseGrant";
            case LEASE_REVOKE -> "LeaseRevoke";
            case LEASE_CHECKPOINT -> "LeaseCheckpoint";
            case ALARM -> "Alarm";
            case MEMBER_ATTRIBUTES -> "ClusterMemberAttrSet";
            case CLUSTER_VERSION -> "ClusterVersionSet";
            case DOWNGRADE -> "DowngradeInfoSet";
            case AUTH_TOKEN -> "Authenticate";
            case ENCRYPTION_CHANGE -> "EncryptionChange";
            case REWRITE_ROWS -> "RewriteRows";
            case BACKUP_MARK -> "BackupMark";
            case QUOTA_ALARM, QUOTA_ALARM_CLEAR -> "Alarm";
            case PREFIX_QUOTAS -> "PrefixQuotas";
            case BUMP_REVISION -> "BumpRevision";
            case BODY_NOT_SET -> "Unknown";
        };
    }

    private static String of(AuthChange change) {
        return switch (change.getChangeCase()) {
            case ENABLE -> "AuthEnable";
            case DISABLE -> "AuthDisable";
            case ADD_USER -> "AuthUserAdd";
            case DELETE_USER -> "AuthUserDelete";
            case CHANGE_PASSWORD -> "AuthUserChangePassword";
            case GRANT_ROLE -> "AuthUserGrantRole";
            case REVOKE_ROLE -> "AuthUserRevokeRole";
            case ADD_ROLE -> "AuthRoleAdd";
            case DELETE_ROLE -> "AuthRoleDelete";
            case GRANT_PERMISSION -> "AuthRoleGrantPermission";
            case REVOKE_PERMISSION -> "AuthRoleRevokePermission";
            case CHANGE_NOT_SET -> "Unknown";
        };
    }
}
