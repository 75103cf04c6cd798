package io.garboard.core.restore;

import com.google.protobuf.ByteString;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.Table;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Chooses what a restore writes to the tables without revisions, such as users and roles. Backups hold these tables
 * only as of the end of each file. If the target revision falls inside a file, the rows come from the previous file,
 * with two exceptions. Users and roles come from the later file if auth was turned on between the two, and
 * {@link RestoredLeases} chooses the leases.
 *
 * @param before the last backup file that ends at or before the revision
 * @param after the next file, which has rows beyond the revision; {@code before} if there is none
 */
record UnversionedRows(SavedState before, SavedState after, long revision) {
    private static final List<Table> AUTH_TABLES = List.of(Tables.AUTH, Tables.AUTH_USERS, Tables.AUTH_ROLES);
    private static final ByteString AUTH_ENABLED = ByteString.copyFromUtf8("authEnabled");
    private static final ByteString TRUE = ByteString.copyFrom(new byte[] {1});

    /** Returns the rows of any table but that of leases. */
    Map<ByteString, ByteString> of(Table table) throws IOException {
        return (AUTH_TABLES.contains(table) && isAuthBeingEnabled() ? after : before).rows(table);
    }

    /** Returns a warning if users or roles changed, and it is unknown whether before or after the target revision. */
    Optional<String> warning() throws IOException {
        for (Table table : AUTH_TABLES) {
            if (!before.rows(table).equals(after.rows(table))) {
                return Optional.of("users or roles changed within the change file that holds revision " + revision
                        + "; they are restored as of that file's " + (isAuthBeingEnabled() ? "end" : "start")
                        + ". Check them with etcdctl user list and etcdctl role list");
            }
        }
        return Optional.empty();
    }

    /** Returns whether auth was turned on between the two files. The restore then enables it, to be safe. */
    private boolean isAuthBeingEnabled() throws IOException {
        return !TRUE.equals(before.rows(Tables.AUTH).get(AUTH_ENABLED))
                && TRUE.equals(after.rows(Tables.AUTH).get(AUTH_ENABLED));
    }
}
