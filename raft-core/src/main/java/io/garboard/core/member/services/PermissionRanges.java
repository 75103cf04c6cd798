package io.garboard.core.member.services;

import com.google.protobuf.ByteString;
import io.garboard.etcd.auth.Permission;

/**
 * Validates permissions before they are proposed: their key ranges as etcd 3.7's {@code server/auth} does, and their
 * types, since an unknown one would be applied as both read and write.
 */
public final class PermissionRanges {

    private static final ByteString NO_END = ByteString.copyFrom(new byte[1]);

    /** The permission that RoleGet reports for the root role, regardless of what was granted to it. */
    static final Permission EVERYTHING = Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setRangeEnd(NO_END)
            .build();

    private PermissionRanges() {}

    public static boolean isValid(Permission permission) {
        ByteString end = permission.getRangeEnd();
        return permission.getPermType() != Permission.Type.UNRECOGNIZED
                && !permission.getKey().isEmpty()
                && (end.isEmpty()
                        || end.equals(NO_END)
                        || ByteString.unsignedLexicographicalComparator().compare(permission.getKey(), end) < 0);
    }
}
