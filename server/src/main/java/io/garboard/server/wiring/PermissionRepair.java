package io.garboard.server.wiring;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.garboard.core.member.services.PermissionRanges;
import io.garboard.core.service.AuthService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.Responses;
import io.garboard.etcd.auth.Permission;
import io.garboard.etcd.auth.Role;
import io.garboard.etcd.rpc.AuthRoleGrantPermissionRequest;
import io.garboard.etcd.rpc.AuthRoleGrantPermissionResponse;
import io.garboard.etcd.rpc.AuthRoleRevokePermissionRequest;
import io.garboard.etcd.rpc.AuthRoleRevokePermissionResponse;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Revokes stored permissions of an unknown type, which grant nothing on etcd, but both read and write when a member
 * applies a command. It uses ordinary commands, so that members of all releases agree.
 */
final class PermissionRepair {

    private static final Logger LOG = LoggerFactory.getLogger(PermissionRepair.class);
    private static final long RETRY_MILLIS = 1_000;

    private PermissionRepair() {}

    /** Blocks until no role has such a permission. Call once the member has caught up, before it serves clients. */
    static void run(AuthService auth) throws InterruptedException {
        while (true) {
            try {
                if (!repairOne(auth)) {
                    return;
                }
            } catch (IOException e) {
                LOG.warn("not ready to serve clients yet: a permission cannot be revoked: {}", e.getMessage());
                Thread.sleep(RETRY_MILLIS);
            }
        }
    }

    private static boolean repairOne(AuthService auth) throws IOException {
        for (Map.Entry<String, Role> role : auth.roles().entrySet()) {
            List<Permission> all = role.getValue().getKeyPermissionList();
            for (Permission permission : all) {
                if (permission.getPermType() == Permission.Type.UNRECOGNIZED) {
                    repair(auth, role.getKey(), permission, all);
                    return true;
                }
            }
        }
        return false;
    }

    private static void repair(AuthService auth, String role, Permission unknown, List<Permission> all)
            throws IOException {
        // etcd can store a range several times. What the valid copies grant is granted again. That takes
        // several commands, so a crash or another member's repair can drop it: the log has what to grant then.
        List<Permission.Type> valid = all.stream()
                .filter(copy -> copy.getKey().equals(unknown.getKey())
                        && copy.getRangeEnd().equals(unknown.getRangeEnd())
                        && PermissionRanges.isValid(copy))
                .map(Permission::getPermType)
                .distinct()
                .toList();
        LOG.warn(
                "revoking a permission of the unknown type {}, which grants nothing on etcd: role={} key={} rangeEnd={} typesToKeep={}",
                unknown.getPermTypeValue(),
                TextFormat.escapeBytes(ByteString.copyFromUtf8(role)),
                TextFormat.escapeBytes(unknown.getKey()),
                TextFormat.escapeBytes(unknown.getRangeEnd()),
                valid);
        AuthRoleRevokePermissionRequest revocation = AuthRoleRevokePermissionRequest.newBuilder()
                .setRole(role)
                .setKey(unknown.getKey())
                .setRangeEnd(unknown.getRangeEnd())
                .build();
        if (valid.isEmpty()) {
            Responses.<AuthRoleRevokePermissionResponse>await(
                    done -> auth.roleRevokePermission(RequestContext.INTERNAL, revocation, done));
            return;
        }
        Permission.Type type = valid.size() == 1 ? valid.get(0) : Permission.Type.READWRITE;
        AuthRoleGrantPermissionRequest grant = AuthRoleGrantPermissionRequest.newBuilder()
                .setName(role)
                .setPerm(unknown.toBuilder().setPermType(type))
                .build();
        Responses.<AuthRoleGrantPermissionResponse>await(
                done -> auth.roleGrantPermission(RequestContext.INTERNAL, grant, done));
    }
}
