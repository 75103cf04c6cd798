package io.garboard.undelete.history;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** Each key's last value, with which {@link ChangeLog} compares the next. */
sealed interface LastValues {

    void put(ByteString key, Row row) throws IOException;

    /** Removes and returns the key's value, which is empty if there is none. */
    ByteString take(ByteString key) throws IOException;

    final class InMemory implements LastValues {
        private final Map<ByteString, ByteString> values = new HashMap<>();

        @Override
        public void put(ByteString key, Row row) {
            values.put(key, row.kv().getValue());
        }

        @Override
        public ByteString take(ByteString key) {
            return Objects.requireNonNullElse(values.remove(key), ByteString.EMPTY);
        }
    }

    final class Spooled implements LastValues {
        private final Map<ByteString, Spool.Stored> versions = new HashMap<>();
        private final Spool spool;
        private final Spool.Part part;

        Spooled(Spool spool) {
            this.spool = spool;
            this.part = spool.newPart(() -> versions.values().stream());
        }

        @Override
        public void put(ByteString key, Row row) throws IOException {
            versions.put(key, part.add(row));
            spool.checkRoomFor(versions.size());
        }

        @Override
        public ByteString take(ByteString key) throws IOException {
            Spool.Stored version = versions.remove(key);
            return version == null ? ByteString.EMPTY : spool.value(version);
        }
    }
}
