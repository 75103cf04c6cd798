package io.garboard.client;

import com.google.protobuf.ByteString;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The events of a revision that the next fragment may continue. Those beyond the {@link WatchBudget} are held by soft
 * references, so a revision can use all free heap, and the JVM drops it rather than run out of memory.
 */
final class PartialRevision {

    private static final long EVENT_OVERHEAD_BYTES = 48;

    final long revision;
    private final List<Supplier<@Nullable List<ByteString>>> parts = new ArrayList<>();
    private long sizeBytes;
    private long budgetedBytes;

    PartialRevision(long revision) {
        this.revision = revision;
    }

    static long sizeBytes(List<ByteString> events) {
        return events.stream()
                .mapToLong(event -> EVENT_OVERHEAD_BYTES + event.size())
                .sum();
    }

    long budgetedBytes() {
        return budgetedBytes;
    }

    void add(List<ByteString> events, boolean withinBudget) throws DroppedException {
        // Each get() also marks its reference as recently used, so that the JVM keeps it.
        if (parts.stream().anyMatch(part -> part.get() == null)) {
            throw new DroppedException(sizeBytes);
        }
        long bytes = sizeBytes(events);
        sizeBytes += bytes;
        if (withinBudget) {
            budgetedBytes += bytes;
            parts.add(() -> events);
        } else {
            parts.add(new SoftReference<>(events)::get);
        }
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
