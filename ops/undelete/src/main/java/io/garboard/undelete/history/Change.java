package io.garboard.undelete.history;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One change to a key, as {@code garboard history} lists it.
 *
 * @param time null if unknown
 * @param exact whether the time comes from the object itself, rather than from an estimate
 * @param manager the field manager; empty if unknown
 * @param details what changed, never with a Secret's values
 * @param value empty for a deletion, a Secret, or a value that is not a Kubernetes object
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
        /** The oldest known version of a key whose creation is not in the available history. */
        EXISTING,
        CREATED,
        UPDATED,
        TERMINATING,
        DELETED
    }
}
