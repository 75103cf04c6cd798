package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.task.HeapLimit;
import io.garboard.encryption.member.EncryptionRules.UnusableValueException;
import io.garboard.etcd.wire.WatchResponse;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decrypts a watch response's events in place, so that a large revision is not in the heap twice. Only a soft reference
 * holds a large response, so the JVM drops it rather than run out of memory. Not thread-safe.
 */
final class ResponseDecryption {

    private static final long LARGE_BYTES = HeapLimit.LARGE_WATCH_RESPONSE.value();

    final WatchResponse withoutEvents;
    final int sizeBytes;
    private final int count;
    private final Supplier<@Nullable List<ByteString>> events;
    private int nextIndex;

    ResponseDecryption(WatchResponse response) {
        withoutEvents = response.toBuilder().clearEvents().build();
        count = response.getEventsCount();
        sizeBytes = response.getSerializedSize();
        List<ByteString> copy = new ArrayList<>(response.getEventsList());
        events = sizeBytes > LARGE_BYTES ? new SoftReference<>(copy)::get : () -> copy;
    }

    /**
     * Returns the decrypted response, or null while a row is read again. After that or an exception, the next call
     * continues at the same event.
     *
     * @throws UnusableValueException with {@link EtcdError#ANSWER_TOO_LARGE} if the JVM has dropped the response
     */
    @Nullable
    WatchResponse resume(EncryptionRules rules, EventRows rows) throws UnusableValueException {
        for (; nextIndex < count; nextIndex++) {
            // No variable may hold the list while an event is decrypted.
            ByteString plain = EventDecryptor.decrypt(events().get(nextIndex), rules, rows);
            if (plain == null) {
                return null;
            }
            rows.nextEvent();
            events().set(nextIndex, plain);
        }
        return withoutEvents.toBuilder().addAllEvents(events()).build();
    }

    private List<ByteString> events() throws UnusableValueException {
        List<ByteString> held = events.get();
        if (held == null) {
            throw new UnusableValueException(
                    EtcdError.ANSWER_TOO_LARGE, "the heap has no room to decrypt " + sizeBytes + " bytes of events");
        }
        return held;
    }
}
