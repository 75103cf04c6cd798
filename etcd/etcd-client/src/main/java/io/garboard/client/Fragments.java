package io.garboard.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.client.PartialRevision.DroppedException;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Converts watch response fragments into self-contained responses, for watchers that did not ask for fragments. Events
 * of one revision stay together, unless memory is short and the client can join them itself. Confined to the thread
 * that polls the stream, except for {@link #created}.
 *
 * <p>A create request need not contain the watch id, because etcd can assign it. etcd confirms the requests in order,
 * so each {@code created} response gives the id for the oldest unconfirmed request.
 */
final class Fragments {

    /** The {@code fragment} flag of each create request, oldest first. Millions may be waiting for a response. */
    private BitSet fragmentFlags = new BitSet();

    private int requested;
    private int confirmed;

    /** The ids of the watchers that asked for fragments, and so receive them unchanged. */
    private final Set<Long> passThroughIds = new HashSet<>();

    private final Map<Long, PartialRevision> heldByWatchId = new HashMap<>();

    private final boolean clientJoins;
    private final LongPredicate budgetHasRoom;
    private long budgetedBytes;

    Fragments(boolean clientJoins, LongPredicate budgetHasRoom) {
        this.clientJoins = clientJoins;
        this.budgetHasRoom = budgetHasRoom;
    }

    long budgetedBytes() {
        return budgetedBytes;
    }

    synchronized void created(WatchCreateRequest request) {
        fragmentFlags.set(requested++, request.getFragment());
    }

    private synchronized boolean nextFragmentFlag() {
        boolean fragment = confirmed < requested && fragmentFlags.get(confirmed++);
        if (confirmed > requested / 2) {
            fragmentFlags = fragmentFlags.get(confirmed, requested);
            requested -= confirmed;
            confirmed = 0;
        }
        return fragment;
    }

    /** Returns the response to send to the client, or null if all its events must wait for the next fragment. */
    @Nullable
    WatchResponse next(WatchResponse response) throws InvalidProtocolBufferException, DroppedException {
        long id = response.getWatchId();
        if (response.getCreated() && nextFragmentFlag()) {
            passThroughIds.add(id);
        }
        if (response.getCanceled()) {
            passThroughIds.remove(id);
        }
        PartialRevision before = heldByWatchId.remove(id);
        budgetedBytes -= before == null ? 0 : before.budgetedBytes();
        if (passThroughIds.contains(id) || (before == null && !response.getFragment())) {
            return response;
        }

        List<ByteString> events = response.getEventsList();
        if (!response.getFragment()) {
            return join(response, before, events).build();
        }
        int end = startOfLastRevision(events);
        List<ByteString> last = events.subList(end, events.size());
        boolean withinBudget = budgetHasRoom.test(PartialRevision.sizeBytes(last));
        if (clientJoins && !withinBudget) {
            return join(response, before, events).build();
        }
        if (before != null && (last.isEmpty() || revisionOf(last.get(0)) == before.revision)) {
            hold(id, before, events, withinBudget);
            return null;
        }
        if (!last.isEmpty()) {
            hold(id, new PartialRevision(revisionOf(last.get(0))), end == 0 ? last : copyOf(last), withinBudget);
        }
        return before == null && end == 0
                ? null
                : join(response, before, events.subList(0, end))
                        .setFragment(false)
                        .build();
    }

    private void hold(long id, PartialRevision partial, List<ByteString> events, boolean withinBudget)
            throws DroppedException {
        partial.add(events, withinBudget);
        heldByWatchId.put(id, partial);
        budgetedBytes += partial.budgetedBytes();
    }

    private static WatchResponse.Builder join(
            WatchResponse response, @Nullable PartialRevision before, List<ByteString> events) throws DroppedException {
        return response.toBuilder()
                .clearEvents()
                .addAllEvents(before == null ? List.of() : before.events())
                .addAllEvents(events);
    }

    /** Copies events, which would otherwise keep their whole response in memory. */
    private static List<ByteString> copyOf(List<ByteString> events) {
        return events.stream()
                .map(event -> ByteString.copyFrom(event.asReadOnlyByteBuffer()))
                .toList();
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
