package io.garboard.spi.storage;

/**
 * One named table of ordered byte keys.
 *
 * <p>The set of tables is fixed when a storage is opened. A backend may index an array of its own handles by
 * {@link #id}, since ids count up from 0 without gaps within one {@link StorageConfig}. On disk, a table is identified
 * by its name: ids may differ from one start to the next.
 *
 * @param id position in {@link StorageConfig#tables()}
 * @param name stable name, {@code [a-zA-Z_]{1,64}}
 * @param keyOrder the usual insertion order, so that a backend can append instead of splitting pages
 */
public record Table(int id, String name, KeyOrder keyOrder) {

    /** The expected insertion order of keys. It is only a hint: a backend must be correct for any order. */
    public enum KeyOrder {
        /** New keys are nearly always greater than every key in the table; old ones are deleted from the front. */
        ASCENDING,
        /** Keys arrive in any order. */
        ANY
    }

    public Table {
        if (id < 0) {
            throw new IllegalArgumentException("table id: " + id + " (expected: >= 0)");
        }
        if (!name.matches("[a-zA-Z_]{1,64}")) {
            throw new IllegalArgumentException("table name: '" + name + "' (expected: 1 to 64 of a-z, A-Z and _)");
        }
    }
}
