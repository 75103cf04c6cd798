package io.garboard.core.backup;

import com.google.protobuf.ByteString;
import io.garboard.core.storage.Tables;
import io.garboard.etcd.mvcc.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Looks up one key in a snapshot without restoring it. */
public final class KeyHistory {

    private KeyHistory() {}

    /** The key's rows that have a value, oldest first. Reads the whole key table. */
    public static List<KeyValue> read(SavedState snapshot, ByteString key) throws IOException {
        List<KeyValue> rows = new ArrayList<>();
        snapshot.database().read(Tables.KEY.name(), (revision, encoded) -> {
            KeyValue row = KeyValue.parseFrom(encoded);
            if (row.getKey().equals(key) && !row.getValue().isEmpty()) {
                rows.add(row);
            }
        });
        return rows;
    }
}
