package io.garboard.core.member.services;

import com.google.protobuf.ByteString;
import io.garboard.etcd.auth.Permission;

/** Validates the key ranges of permissions, as etcd 3.7's {@code server/auth} does. */
final class PermissionRanges {

    private static final ByteString NO_END = ByteString.copyFrom(new byte[1]);

    /** The permission that RoleGet reports for the root role, regardless of what was granted to it. */
    static final Permission EVERYTHING = Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setRangeEnd(NO_END)
            .build();

    private PermissionRanges() {}

    static boolean isValid(Permission permission) {
        ByteString end = permission.getRangeEnd();
        return !permission.getKey().isEmpty()
                && (end.isEmpty()
                        || end.equals(NO_END)
                        || ByteString.unsignedLexicographicalComparator().compare(permission.getKey(), end) < 0);
    }
}
