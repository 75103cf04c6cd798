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
 * Turns the parts of a long response into responses that each stand for themselves, for watchers who have not asked for
 * parts: events of one revision stay together. Confined to whoever polls the stream, but for {@link #created}.
 *
 * <p>The wire says which watcher a response is for, and the client may choose that id; an etcd numbers the others in the
 * order in which they are created. So the first response to each request tells its id.
 */
final class Fragments {

    private static final long EVENT_OVERHEAD_BYTES = 48;

    /** Whether each watcher asked for parts, in the order of the requests that are not answered yet. */
    private final List<Boolean> asked = new ArrayList<>();

    /** Ids of watchers that get parts as they come. */
    private final Set<Long> passed = new HashSet<>();

    /** Events of the last revision in the part before, which the next part may go on with. */
    private final Map<Long, List<ByteString>> held = new HashMap<>();

    private final BooleanSupplier passesParts;
    private long heldBytes;

    /** @param passesParts whether to hold nothing back for now, and leave it to the client to join the parts */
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
        asked.add(request.getFragment());
    }

    private synchronized boolean nextAsked() {
        return !asked.isEmpty() && asked.remove(0);
    }

    /** What the client is to get now; null if all of it has to wait for the next part. */
    @Nullable
    WatchResponse next(WatchResponse response) throws InvalidProtocolBufferException {
        long id = response.getWatchId();
        if (response.getCreated() && nextAsked()) {
            passed.add(id);
        }
        if (response.getCanceled()) {
            passed.remove(id);
        }
        List<ByteString> before = held.remove(id);
        heldBytes -= before == null ? 0 : sizeBytes(before);
        if (passed.contains(id) || (before == null && !response.getFragment())) {
            return response;
        }
        List<ByteString> events = new ArrayList<>(before == null ? List.of() : before);
        events.addAll(response.getEventsList());
        if (response.getFragment() && passesParts.getAsBoolean()) {
            return response.toBuilder().clearEvents().addAllEvents(events).build();
        }
        int end = response.getFragment() ? startOfLastRevision(events) : events.size();
        if (end < events.size()) {
            // A slice would keep the events before it in memory.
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
