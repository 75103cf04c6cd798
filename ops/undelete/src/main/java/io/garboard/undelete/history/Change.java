package io.garboard.undelete.history;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a history.
 *
 * @param time null if unknown
 * @param exact whether the object itself recorded the time
 * @param manager the field manager; empty if unknown
 * @param details what changed, never with a Secret's values
 * @param value empty for a deletion, and for what must not be shown
 */
public record Change(
        ByteString key,
        long revision,
        Type type,
        @Nullable Instant time,
        boolean exact,
        String manager,
        List<String> details,
        ByteString value) {

    public enum Type {
        /** The oldest known version of a key that was created earlier. */
        EXISTING,
        CREATED,
        UPDATED,
        TERMINATING,
        DELETED
    }
}
