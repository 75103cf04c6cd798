package io.garboard.core.apply;

import com.google.protobuf.Int64Value;
import com.google.protobuf.MessageLite;
import io.garboard.core.alarm.AlarmStore;
import io.garboard.core.auth.AuthInfo;
import io.garboard.core.auth.AuthStore;
import io.garboard.core.auth.CallerRights;
import io.garboard.core.backup.LineageStore;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.ClusterVersion;
import io.garboard.core.command.Command;
import io.garboard.core.command.MemberAttributes;
import io.garboard.core.encryption.EncryptionStore;
import io.garboard.core.error.EtcdError;
import io.garboard.core.lease.Lessor;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.membership.CommandFormat;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.mvcc.ResponseBudget;
import io.garboard.core.mvcc.Result;
import io.garboard.core.mvcc.RevisionBumps;
import io.garboard.core.quota.QuotaStore;
import io.garboard.core.storage.RowWriter;
import io.garboard.etcd.rpc.AlarmRequest;
import io.garboard.etcd.rpc.AlarmResponse;
import io.garboard.etcd.rpc.AlarmType;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import io.garboard.etcd.rpc.LeaseCheckpointRequest;
import io.garboard.etcd.rpc.LeaseCheckpointResponse;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseGrantResponse;
import io.garboard.etcd.rpc.LeaseRevokeRequest;
import io.garboard.etcd.rpc.LeaseRevokeResponse;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.spi.storage.StorageException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands one at a time against the replicated stores. Confined to the apply loop.
 *
 * <p>A command's effect on the state depends only on that state and the log entry, so it is the same on every member.
 * The response may differ, because the reads that only it needs are limited by a local memory budget.
 */
final class CommandExecutor {

    private final MvccStore store;
    private final Lessor lessor;
    private final AlarmStore alarms;
    private final QuotaStore quotas;
    private final ClusterMembership members;
    private final RowWriter rows;
    private final Headers headers;
    private final EncryptionStore encryption;
    private final AuthStore auth;
    private final LineageStore lineage;
    private final RevisionBumps bumps;
    /** The index of the log entry whose commands are being executed. */
    private long index;

    private long entryNonce;

    CommandExecutor(ReplicatedState.Parts parts, Headers headers) {
        this.store = parts.store();
        this.lessor = parts.lessor();
        this.alarms = parts.alarms();
        this.quotas = parts.quotas();
        this.members = parts.members();
        this.rows = parts.storage();
        this.headers = headers;
        this.encryption = parts.encryption();
        this.auth = parts.auth();
        this.lineage = new LineageStore(parts.storage());
        this.bumps = new RevisionBumps(parts.storage(), store);
    }

    /** Starts a log entry. The commands executed from now on belong to it. */
    void startEntry(long entryIndex, long nonce) {
        index = entryIndex;
        entryNonce = nonce;
        store.beginEntry();
    }

    /**
     * Executes a command.
     *
     * @param term the log entry's term; the command fails if its {@code onlyInTerm} names a different one
     * @param budget limits the reads that only the response needs; it never affects the state
     * @throws StorageException if the backend failed: the member must stop, since the command may be half executed
     */
    Result<? extends MessageLite> execute(Command command, long term, ResponseBudget budget) throws StorageException {
        if (command.getOnlyInTerm() != 0 && command.getOnlyInTerm() != term) {
            return Result.failed(EtcdError.LEADER_CHANGED);
        }
        EtcdError refusal = refusal(command);
        if (refusal == null && auth.state().isEnabled()) {
            refusal = permissionError(command);
        }
        if (refusal != null) {
            return Result.failed(refusal);
        }
        if (!encryption.allows(command)) {
            return Result.failed(EtcdError.ENCRYPTION_CHANGED);
        }
        return switch (command.getBodyCase()) {
            case PUT -> store.put(command.getPut(), headers, budget);
            case DELETE_RANGE -> store.deleteRange(command.getDeleteRange(), headers, budget);
            case TXN -> store.txn(command.getTxn(), headers, budget);
            case COMPACTION -> compact(command.getCompaction());
            case LEASE_GRANT -> grant(command.getLeaseGrant());
            case LEASE_REVOKE -> revoke(command.getLeaseRevoke());
            case LEASE_CHECKPOINT -> checkpoint(command.getLeaseCheckpoint());
            case ALARM -> alarm(command.getAlarm());
            case MEMBER_ATTRIBUTES -> attributes(command.getMemberAttributes());
            case CLUSTER_VERSION -> {
                ClusterVersion agreed = command.getClusterVersion();
                if (members.commandFormat() < CommandFormat.BACKUP_MARKS
                        && agreed.getCommandFormat() >= CommandFormat.BACKUP_MARKS) {
                    // Older command formats cannot record backups, so any stored backup lineage came from a restore.
                    // Mark it as restored, which an older release may not have done.
                    lineage.markRestored();
                }
                members.agree(agreed.getVersion(), agreed.getCommandFormat());
                yield Result.of(header());
            }
            case DOWNGRADE -> {
                members.downgrade(command.getDowngrade().getTargetVersion());
                yield Result.of(header());
            }
            case ENCRYPTION_CHANGE -> encryption.apply(command.getEncryptionChange(), store.appliedRevision(), rows);
            case REWRITE_ROWS -> encryption.apply(command.getRewriteRows(), index, store, rows);
            case AUTH_CHANGE -> {
                EtcdError error = auth.apply(command.getAuthChange(), caller(command), rows);
                yield error == null ? Result.of(header()) : Result.failed(error);
            }
            case AUTH_TOKEN -> {
                EtcdError error = auth.apply(command.getAuthToken(), index);
                yield error == null ? Result.of(Int64Value.of(index)) : Result.failed(error);
            }
            case BACKUP_MARK -> Result.of(lineage.apply(command.getBackupMark()));
            case QUOTA_ALARM ->
                quotas.apply(command.getQuotaAlarm(), rows) ? Result.of(header()) : Result.failed(EtcdError.NO_SPACE);
            case QUOTA_ALARM_CLEAR -> {
                quotas.clearAlarm(rows);
                yield Result.of(header());
            }
            case PREFIX_QUOTAS -> {
                quotas.apply(command.getPrefixQuotas(), rows);
                yield Result.of(header());
            }
            case BUMP_REVISION -> {
                bumps.apply(command.getBumpRevision().getRevision());
                yield Result.of(header());
            }
            case BODY_NOT_SET ->
                throw new IllegalStateException(
                        "the WAL contains a command that this version does not know: start the version that wrote it");
        };
    }

    /**
     * Returns the error if an alarm forbids the command, or null. CORRUPT forbids key commands, lease grants and
     * revocations. NOSPACE forbids those puts, transactions and grants that {@link QuotaStore#refuses}.
     */
    private @Nullable EtcdError refusal(Command command) {
        boolean corrupt = alarms.isRaised(AlarmType.CORRUPT);
        boolean full = alarms.isRaised(AlarmType.NOSPACE);
        if (!corrupt && !full) {
            return null;
        }
        return switch (command.getBodyCase()) {
            case PUT, TXN, LEASE_GRANT ->
                corrupt ? EtcdError.CORRUPT : quotas.refuses(command) ? EtcdError.NO_SPACE : null;
            case DELETE_RANGE, COMPACTION, LEASE_REVOKE, REWRITE_ROWS -> corrupt ? EtcdError.CORRUPT : null;
            case LEASE_CHECKPOINT,
                    ALARM,
                    MEMBER_ATTRIBUTES,
                    CLUSTER_VERSION,
                    DOWNGRADE,
                    ENCRYPTION_CHANGE,
                    AUTH_CHANGE,
                    AUTH_TOKEN,
                    BACKUP_MARK,
                    QUOTA_ALARM,
                    QUOTA_ALARM_CLEAR,
                    PREFIX_QUOTAS,
                    BUMP_REVISION,
                    BODY_NOT_SET -> null;
        };
    }

    /** Returns the error if the command's user lacks permission for it, or null. */
    private @Nullable EtcdError permissionError(Command command) {
        CallerRights rights = new CallerRights(auth.state(), caller(command), lessor);
        return switch (command.getBodyCase()) {
            case PUT -> rights.put(command.getPut());
            case DELETE_RANGE -> rights.deleteRange(command.getDeleteRange());
            case TXN -> rights.txn(command.getTxn());
            case LEASE_REVOKE -> rights.writeKeysOf(command.getLeaseRevoke().getID());
            // Any permission that these need is checked before they are proposed or, for AUTH_CHANGE, by AuthStore.
            case COMPACTION,
                    LEASE_GRANT,
                    LEASE_CHECKPOINT,
                    ALARM,
                    MEMBER_ATTRIBUTES,
                    CLUSTER_VERSION,
                    DOWNGRADE,
                    ENCRYPTION_CHANGE,
                    REWRITE_ROWS,
                    AUTH_CHANGE,
                    AUTH_TOKEN,
                    BACKUP_MARK,
                    QUOTA_ALARM,
                    QUOTA_ALARM_CLEAR,
                    PREFIX_QUOTAS,
                    BUMP_REVISION,
                    BODY_NOT_SET -> null;
        };
    }

    private static AuthInfo caller(Command command) {
        return command.getUser().isEmpty()
                ? AuthInfo.ANONYMOUS
                : new AuthInfo(command.getUser(), command.getAuthRevision());
    }

    private Result<CompactionResponse> compact(CompactionRequest request) {
        Result<Long> compacted = store.compact(request.getRevision());
        EtcdError error = compacted.error();
        return error != null
                ? Result.failed(error)
                : Result.of(CompactionResponse.newBuilder().setHeader(header()).build());
    }

    private Result<LeaseGrantResponse> grant(LeaseGrantRequest request) {
        Result<Long> granted = lessor.grant(request.getID(), request.getTTL(), rows);
        EtcdError error = granted.error();
        return error != null
                ? Result.failed(error)
                : Result.of(LeaseGrantResponse.newBuilder()
                        .setHeader(header())
                        .setID(request.getID())
                        .setTTL(granted.value())
                        .build());
    }

    /** Deletes the lease's keys in one revision and drops the lease. */
    private Result<LeaseRevokeResponse> revoke(LeaseRevokeRequest request) {
        List<byte[]> keys = lessor.keysOf(request.getID());
        if (keys == null) {
            return Result.failed(EtcdError.LEASE_NOT_FOUND);
        }
        store.deleteKeys(keys);
        lessor.revoke(request.getID(), rows);
        return Result.of(LeaseRevokeResponse.newBuilder().setHeader(header()).build());
    }

    private Result<LeaseCheckpointResponse> checkpoint(LeaseCheckpointRequest request) {
        request.getCheckpointsList().forEach(lease -> lessor.checkpoint(lease.getID(), lease.getRemainingTTL(), rows));
        return Result.of(
                LeaseCheckpointResponse.newBuilder().setHeader(header()).build());
    }

    private Result<AlarmResponse> alarm(AlarmRequest request) {
        quotas.alarmRequested(request, rows);
        return Result.of(AlarmResponse.newBuilder()
                .setHeader(header())
                .addAllAlarms(alarms.apply(request, rows))
                .build());
    }

    private Result<? extends MessageLite> attributes(MemberAttributes attributes) {
        ClusterMember member = members.member(attributes.getMemberId());
        if (member == null) {
            return Result.failed(EtcdError.MEMBER_NOT_FOUND);
        }
        members.initOriginNonce(entryNonce);
        members.put(member.withAttributes(attributes.getName(), attributes.getClientUrlsList()));
        return Result.of(header());
    }

    private ResponseHeader header() {
        return headers.header(store.appliedRevision());
    }
}
