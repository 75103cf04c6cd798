package com.example.garboard.memory;

import java.util.HashMap;
import java.util.Map;

/**
 * An immutable snapshot of all tables, by name. A batch is applied to a {@link Draft}, which readers do not see until
 * it is complete.
 */
final class State {

    static final State EMPTY = new State(Map.of(), 0);

    private final Map<String, SortedRows> tables;
    private final long liveBytes;

    private State(Map<String, SortedRows> tables, long liveBytes) {
        this.tables = tables;
        this.liveBytes = liveBytes;
    }

    SortedRows rows(String table) {
        return tables.getOrDefault(table, SortedRows.EMPTY);
    }

    Map<String, SortedRows> tables() {
        return tables;
    }

    /** Returns the encoded size of all live rows, which is about the size of a freshly rewritten journal. */
    long liveBytes() {
        return liveBytes;
    }

    /** Returns a mutable copy from which the next state is built. The copy is confined to the calling thread. */
    Draft draft() {
        return new Draft(this);
    }

    static final class Draft {

        private final Map<String, SortedRows> tables;
        private long liveBytes;

        private Draft(State base) {
            this.tables = new HashMap<>(base.tables);
            this.liveBytes = base.liveBytes;
        }

        /** Sets a row. Retains both arrays without copying them. */
        void put(String table, byte[] key, byte[] value) {
            byte[] old = rows(table).get(key);
            if (old != null) {
                liveBytes -= Operations.putBytes(table, key, old);
            }
            tables.put(table, rows(table).put(key, value));
            liveBytes += Operations.putBytes(table, key, value);
        }

        void remove(String table, byte[] key) {
            byte[] value = rows(table).get(key);
            if (value != null) {
                tables.put(table, rows(table).remove(key));
                liveBytes -= Operations.putBytes(table, key, value);
            }
        }

        private SortedRows rows(String table) {
            return tables.getOrDefault(table, SortedRows.EMPTY);
        }

        State done() {
            return new State(Map.copyOf(tables), liveBytes);
        }
    }
}
