package io.garboard.core.member.bootstrap;

import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * A 64-bit digest that identifies a restored state. It guards against mistakes, not forgery, so two CRCs with different
 * polynomials are enough.
 */
final class RestoreDigest {

    /** The tables in the digest. Omits {@code meta}, which has a row that depends on the time of the restore. */
    private static final List<Table> TABLES =
            List.of(Tables.KEY, Tables.LEASE, Tables.AUTH, Tables.AUTH_USERS, Tables.AUTH_ROLES);

    private final CRC32C high = new CRC32C();
    private final CRC32 low = new CRC32();

    private RestoreDigest() {}

    /** Returns the digest of the view's rows, which is never 0. */
    static long of(ReadView view) throws StorageException {
        RestoreDigest digest = new RestoreDigest();
        for (Table table : TABLES) {
            try (RowCursor rows = view.scan(table, new byte[0], null)) {
                while (rows.next()) {
                    byte[] key = rows.key();
                    byte[] value = rows.value();
                    digest.add(ByteBuffer.allocate(3 * Integer.BYTES)
                            .putInt(table.id())
                            .putInt(key.length)
                            .putInt(value.length)
                            .array());
                    digest.add(key);
                    digest.add(value);
                }
            }
        }
        return (digest.high.getValue() << Integer.SIZE) | digest.low.getValue() | 1;
    }

    private void add(byte[] bytes) {
        high.update(bytes);
        low.update(bytes);
    }
}
