package io.garboard.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Converts watch response fragments into self-contained responses, for watchers that did not ask for fragments. Events
 * of one revision stay together, unless {@code passesParts} leaves joining them to the client. Confined to the thread
 * that polls the stream, except for {@link #created}.
 *
 * <p>A create request need not contain the watch id, because etcd can assign it. etcd confirms the requests in order,
 * so each {@code created} response gives the id for the oldest unconfirmed request.
 */
final class Fragments {

    private static final long EVENT_OVERHEAD_BYTES = 48;

    /** The {@code fragment} flag of each create request that has no response yet, oldest first. */
    private final List<Boolean> pendingFragmentFlags = new ArrayList<>();

    /** The ids of the watchers that asked for fragments, and so receive them unchanged. */
    private final Set<Long> passThroughIds = new HashSet<>();

    /** By watch id, the events of the previous fragment's last revision, which the next fragment may continue. */
    private final Map<Long, List<ByteString>> held = new HashMap<>();

    private final BooleanSupplier passesParts;
    private long heldBytes;

    /** @param passesParts whether to forward fragments at once, for the client to join, instead of buffering */
    Fragments(BooleanSupplier passesParts) {
        this.passesParts = passesParts;
    }

    long heldBytes() {
        return heldBytes;
    }

    private static long sizeBytes(List<ByteString> events) {
        return events.stream()
                .mapToLong(event -> EVENT_OVERHEAD_BYTES + event.size())
                .sum();
    }

    synchronized void created(WatchCreateRequest request) {
        pendingFragmentFlags.add(request.getFragment());
    }

    private synchronized boolean nextFragmentFlag() {
        return !pendingFragmentFlags.isEmpty() && pendingFragmentFlags.remove(0);
    }

    /** Returns the response to send to the client, or null if all its events must wait for the next fragment. */
    @Nullable
    WatchResponse next(WatchResponse response) throws InvalidProtocolBufferException {
        long id = response.getWatchId();
        if (response.getCreated() && nextFragmentFlag()) {
            passThroughIds.add(id);
        }
        if (response.getCanceled()) {
            passThroughIds.remove(id);
        }
        List<ByteString> before = held.remove(id);
        heldBytes -= before == null ? 0 : sizeBytes(before);
        if (passThroughIds.contains(id) || (before == null && !response.getFragment())) {
            return response;
        }
        List<ByteString> events = new ArrayList<>(before == null ? List.of() : before);
        events.addAll(response.getEventsList());
        if (response.getFragment() && passesParts.getAsBoolean()) {
            return response.toBuilder().clearEvents().addAllEvents(events).build();
        }
        int end = response.getFragment() ? startOfLastRevision(events) : events.size();
        if (end < events.size()) {
            // Copy the held events, because they would otherwise keep the whole response's bytes in memory.
            List<ByteString> last = end == 0
                    ? events
                    : events.subList(end, events.size()).stream()
                            .map(event -> ByteString.copyFrom(event.asReadOnlyByteBuffer()))
                            .toList();
            held.put(id, last);
            heldBytes += sizeBytes(last);
        }
        if (end == 0 && response.getFragment()) {
            return null;
        }
        return response.toBuilder()
                .setFragment(false)
                .clearEvents()
                .addAllEvents(events.subList(0, end))
                .build();
    }

    private static int startOfLastRevision(List<ByteString> events) throws InvalidProtocolBufferException {
        int start = events.size();
        long last = start == 0 ? 0 : revisionOf(events.get(start - 1));
        while (start > 0 && revisionOf(events.get(start - 1)) == last) {
            start--;
        }
        return start;
    }

    private static long revisionOf(ByteString event) throws InvalidProtocolBufferException {
        return Event.parseFrom(event).getKv().getModRevision();
    }
}
