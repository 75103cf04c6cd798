package io.garboard.core.restore;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.garboard.core.command.AuthChange;
import io.garboard.core.command.Command;
import io.garboard.etcd.rpc.AlarmRequest;
import io.garboard.etcd.rpc.AuthDisableRequest;
import io.garboard.etcd.rpc.AuthEnableRequest;
import io.garboard.etcd.rpc.AuthRoleAddRequest;
import io.garboard.etcd.rpc.AuthRoleDeleteRequest;
import io.garboard.etcd.rpc.AuthRoleGrantPermissionRequest;
import io.garboard.etcd.rpc.AuthRoleRevokePermissionRequest;
import io.garboard.etcd.rpc.AuthUserAddRequest;
import io.garboard.etcd.rpc.AuthUserChangePasswordRequest;
import io.garboard.etcd.rpc.AuthUserDeleteRequest;
import io.garboard.etcd.rpc.AuthUserGrantRoleRequest;
import io.garboard.etcd.rpc.AuthUserRevokeRoleRequest;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.LeaseCheckpointRequest;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseRevokeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.TxnNesting;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Translates the requests in etcd's log into commands that do the same.
 *
 * <p>Source: the field numbers of {@code InternalRaftRequest} in etcd's {@code raft_internal.proto}.
 */
final class EtcdRequests {

    private static final int HEADER = 100;

    /** The field that marks a v2 request, wrapped or not. etcd 3.4 and 3.5 log such a request at startup. */
    private static final int V2 = 2;

    /** Fields to skip: id, header, reads, logins, and the versions and attributes that the new cluster sets itself. */
    private static final Set<Integer> WITHOUT_EFFECT =
            Set.of(1, HEADER, 3, 1012, 1013, 1102, 1106, 1107, 1202, 1300, 1301, 1302);

    private EtcdRequests() {}

    /**
     * Returns the equivalent command, or null if the request changes nothing that is imported.
     *
     * @throws IOException if there is no equivalent command
     */
    static @Nullable Command translate(ByteString entry) throws IOException {
        UnknownFieldSet request = UnknownFieldSet.parseFrom(entry);
        List<Integer> fields = request.asMap().keySet().stream()
                .filter(field -> !WITHOUT_EFFECT.contains(field))
                .toList();
        if (fields.isEmpty() || request.hasField(V2)) {
            return null;
        } else if (fields.size() > 1) {
            throw new IOException("it has more than one request field: " + fields);
        }
        int field = fields.get(0);
        ByteString body = EtcdWal.bytes(request, field);
        UnknownFieldSet header = EtcdWal.message(request, HEADER);
        Command.Builder command = Command.newBuilder()
                .setUser(EtcdWal.bytes(header, 2).toStringUtf8())
                .setAuthRevision(EtcdWal.number(header, 3));
        switch (field) {
            case 4 -> command.setPut(PutRequest.parseFrom(body));
            case 5 -> command.setDeleteRange(DeleteRangeRequest.parseFrom(body));
            case 6 -> command.setTxn(TxnNesting.parseRequest(TxnRequest.parser(), body.newCodedInput()));
            case 7 -> command.setCompaction(CompactionRequest.parseFrom(body));
            case 8 -> command.setLeaseGrant(LeaseGrantRequest.parseFrom(body));
            case 9 -> command.setLeaseRevoke(LeaseRevokeRequest.parseFrom(body));
            case 10 -> command.setAlarm(AlarmRequest.parseFrom(body));
            case 11 -> command.setLeaseCheckpoint(LeaseCheckpointRequest.parseFrom(body));
            default -> command.setAuthChange(authChange(field, body));
        }
        // etcd logs even a request to list the alarms, which changes nothing.
        return command.hasAlarm() && command.getAlarm().getAction() == AlarmRequest.AlarmAction.GET
                ? null
                : command.build();
    }

    private static AuthChange authChange(int field, ByteString body) throws IOException {
        AuthChange.Builder change = AuthChange.newBuilder();
        switch (field) {
            case 1000 -> change.setEnable(AuthEnableRequest.parseFrom(body));
            case 1011 -> change.setDisable(AuthDisableRequest.parseFrom(body));
            case 1100 -> {
                AuthUserAddRequest user = AuthUserAddRequest.parseFrom(body);
                if (!user.getOptions().getNoPassword()) {
                    checkHash(user.getHashedPassword());
                }
                change.setAddUser(user.toBuilder().clearPassword());
            }
            case 1101 -> change.setDeleteUser(AuthUserDeleteRequest.parseFrom(body));
            case 1103 -> {
                AuthUserChangePasswordRequest user = AuthUserChangePasswordRequest.parseFrom(body);
                checkHash(user.getHashedPassword());
                change.setChangePassword(user.toBuilder().clearPassword());
            }
            case 1104 -> change.setGrantRole(AuthUserGrantRoleRequest.parseFrom(body));
            case 1105 -> change.setRevokeRole(AuthUserRevokeRoleRequest.parseFrom(body));
            case 1200 -> change.setAddRole(AuthRoleAddRequest.parseFrom(body));
            case 1201 -> change.setDeleteRole(AuthRoleDeleteRequest.parseFrom(body));
            case 1203 -> change.setGrantPermission(AuthRoleGrantPermissionRequest.parseFrom(body));
            case 1204 -> change.setRevokePermission(AuthRoleRevokePermissionRequest.parseFrom(body));
            default -> throw new IOException("its request has the unknown field " + field);
        }
        return change.build();
    }

    /** Requires a password hash. etcd 3.4 logs plaintext passwords instead, which Garboard's WAL must not hold. */
    private static void checkHash(String base64) throws IOException {
        try {
            if (Base64.getDecoder().decode(base64).length == 0) {
                throw new IOException("it sets a password without its hash");
            }
        } catch (IllegalArgumentException e) {
            throw new IOException("its password hash is malformed", e);
        }
    }
}
