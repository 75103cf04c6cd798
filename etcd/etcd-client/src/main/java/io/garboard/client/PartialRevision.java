package io.garboard.client;

import com.google.protobuf.ByteString;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;

/**
 * The events of a revision that the next fragment may continue. Once it outgrows the {@link WatchBudget}, only soft
 * references hold it, so it can use all free heap, and the JVM drops it rather than run out of memory.
 */
final class PartialRevision {

    private static final long EVENT_OVERHEAD_BYTES = 48;

    final long revision;
    private final List<SoftReference<List<ByteString>>> parts = new ArrayList<>();
    private final List<List<ByteString>> stronglyHeld = new ArrayList<>();
    private long sizeBytes;

    PartialRevision(long revision) {
        this.revision = revision;
    }

    static long sizeBytes(List<ByteString> events) {
        return events.stream()
                .mapToLong(event -> EVENT_OVERHEAD_BYTES + event.size())
                .sum();
    }

    long budgetedBytes() {
        return stronglyHeld.isEmpty() ? 0 : sizeBytes;
    }

    void add(List<ByteString> events, boolean withinBudget) throws DroppedException {
        // Each get() also marks its reference as recently used, so that the JVM keeps it.
        if (parts.stream().anyMatch(part -> part.get() == null)) {
            throw new DroppedException(sizeBytes);
        }
        if (withinBudget && stronglyHeld.size() == parts.size()) {
            stronglyHeld.add(events);
        } else {
            stronglyHeld.clear();
        }
        parts.add(new SoftReference<>(events));
        sizeBytes += sizeBytes(events);
    }

    List<ByteString> events() throws DroppedException {
        List<ByteString> all = new ArrayList<>();
        for (var part : parts) {
            List<ByteString> events = part.get();
            if (events == null) {
                throw new DroppedException(sizeBytes);
            }
            all.addAll(events);
        }
        return all;
    }

    static final class DroppedException extends Exception {
        final long sizeBytes;

        DroppedException(long sizeBytes) {
            super("the JVM reclaimed part of a revision of " + sizeBytes + " bytes");
            this.sizeBytes = sizeBytes;
        }
    }
}
