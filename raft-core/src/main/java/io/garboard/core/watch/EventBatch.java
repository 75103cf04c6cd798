package io.garboard.core.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.core.mvcc.Event;
import io.garboard.core.mvcc.EventHistory;
import io.garboard.core.row.Revision;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.wire.WatchResponse;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The events of one key range that are being dispatched. Encodings are cached, and watchers that want the same events
 * in the same form share one response. Confined to the watch loop.
 */
final class EventBatch {

    private static final int HEADER_BYTES_MAX = 48;

    /** The events, in ascending order of revision. */
    private final List<EncodedEvent> events = new ArrayList<>(1);

    /** The cached responses that start at the batch's first event, by {@link Watcher#variant}. */
    private final @Nullable SharedResponse[] whole = new @Nullable SharedResponse[Watcher.VARIANTS];

    /** The responses whose {@code prev_kv} values are read in the background, by {@link Watcher#variant}. */
    private final @Nullable SharedResponse[] deferred = new @Nullable SharedResponse[Watcher.VARIANTS];

    /** The cached responses that start at a later event, keyed by that event's index and the watcher's variant. */
    private final Map<Integer, SharedResponse> suffixes = new HashMap<>(0);

    private WatchReads.@Nullable Lane lane;

    /** Adds an event, and returns whether it is the first in the batch. */
    boolean add(EncodedEvent event) {
        events.add(event);
        return events.size() == 1;
    }

    /** Returns whether any event passes the filters of a watcher of this {@code variant}. */
    boolean hasEventFor(int variant) {
        for (int i = 0; i < events.size(); i++) {
            if (Watcher.wants(variant, events.get(i))) {
                return true;
            }
        }
        return false;
    }

    void clear() {
        events.clear();
        suffixes.clear();
        Arrays.fill(whole, null);
        Arrays.fill(deferred, null);
    }

    /**
     * Returns the response with the events from {@code fromRevision} on for a watcher of this {@code variant}, or
     * {@link SharedResponse#EMPTY} if the watcher wants none of them. The size limits do not apply to a batch of one
     * event.
     *
     * @param header must be the same in every call until {@link #clear}
     * @param enoughBytes the response ends with the revision that reaches this size
     * @param bytesMax if the first revision alone exceeds this size, the result is {@link SharedResponse#TOO_LARGE}
     */
    SharedResponse response(ResponseHeader header, long fromRevision, int variant, long enoughBytes, long bytesMax)
            throws StorageException {
        int first = firstFrom(fromRevision);
        if (first == events.size()) {
            return SharedResponse.EMPTY;
        }
        if (events.size() == 1) {
            EncodedEvent event = events.get(0);
            return Watcher.wants(variant, event)
                    ? event.response(header, Watcher.wantsPrevious(variant))
                    : SharedResponse.EMPTY;
        }
        SharedResponse response = first == 0 ? whole[variant] : suffixes.get(first * Watcher.VARIANTS + variant);
        if (response == null) {
            response = build(header, first, variant, enoughBytes, bytesMax);
            if (first == 0) {
                whole[variant] = response;
            } else {
                suffixes.put(first * Watcher.VARIANTS + variant, response);
            }
        }
        return response;
    }

    /**
     * Returns a placeholder response for one new revision, whose {@code prev_kv} values are read in the background.
     * Returns null if no value has to be read, if the response may exceed {@code bytesMax}, or if there is no room for
     * another background read.
     */
    @Nullable
    SharedResponse deferred(ResponseHeader header, int variant, long bytesMax, WatchReads reads)
            throws StorageException {
        if (!Watcher.wantsPrevious(variant)) {
            return null;
        }
        SharedResponse known = deferred[variant];
        if (known != null || whole[variant] != null) {
            return known;
        }
        List<EncodedEvent> wanted = new ArrayList<>(events.size());
        long bytes = HEADER_BYTES_MAX;
        boolean needsRead = false;
        for (EncodedEvent event : events) {
            if (Watcher.wants(variant, event)) {
                wanted.add(event);
                bytes += event.sizeBytes();
                needsRead |= event.event.previousBytes() > 0;
            }
        }
        if (!needsRead || bytes >= Math.min(bytesMax, Integer.MAX_VALUE)) {
            return null;
        }
        EncodedEvent only = wanted.size() == 1 ? wanted.get(0) : null;
        SharedResponse response = only == null ? null : only.deferred;
        if (response == null && reads.hasRoom()) {
            response = read(header, wanted, (int) bytes, reads);
        }
        if (only != null) {
            only.deferred = response;
        }
        deferred[variant] = response;
        return response;
    }

    private SharedResponse read(ResponseHeader header, List<EncodedEvent> wanted, int bytes, WatchReads reads)
            throws StorageException {
        SharedResponse response = new SharedResponse(wanted.size(), bytes);
        long compactedRevision = wanted.get(0).history.compactedRevision();
        if (lane == null) {
            lane = reads.new Lane();
        }
        lane.submit(response, () -> {
            WatchResponse.Builder complete = WatchResponse.newBuilder().setHeader(header);
            for (EncodedEvent event : wanted) {
                complete.addEvents(event.encode(event.previousRow(compactedRevision)));
            }
            response.complete(complete.build());
        });
        return response;
    }

    /** Returns the first revision at or after {@code revision} that has an event. There must be one. */
    long revisionFrom(long revision) {
        return events.get(firstFrom(revision)).revision;
    }

    private int firstFrom(long revision) {
        int low = 0;
        int high = events.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (events.get(middle).revision < revision) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Builds a response of whole revisions only, since a reconnecting client resumes after the last one it saw. */
    private SharedResponse build(ResponseHeader header, int first, int variant, long enoughBytes, long bytesMax)
            throws StorageException {
        List<ByteString> encoded = new ArrayList<>();
        long bytes = 0;
        int end = first;
        while (end < events.size() && bytes < enoughBytes) {
            int start = end;
            int encodedBefore = encoded.size();
            long revision = events.get(start).revision;
            long revisionBytes = 0;
            for (; end < events.size() && events.get(end).revision == revision && revisionBytes <= bytesMax; end++) {
                EncodedEvent event = events.get(end);
                if (Watcher.wants(variant, event)) {
                    ByteString one = event.bytes(Watcher.wantsPrevious(variant));
                    encoded.add(one);
                    revisionBytes += one.size();
                }
            }
            if (revisionBytes > bytesMax) {
                events.subList(start, end).forEach(event -> event.withPrevious = null);
                return start == first
                        ? SharedResponse.TOO_LARGE
                        : upTo(revision, header, encoded.subList(0, encodedBefore));
            }
            bytes += revisionBytes;
        }
        if (end < events.size()) {
            return upTo(events.get(end).revision, header, encoded);
        }
        return encoded.isEmpty()
                ? SharedResponse.EMPTY
                : new SharedResponse(WatchResponse.newBuilder()
                        .setHeader(header)
                        .addAllEvents(encoded)
                        .build());
    }

    private static SharedResponse upTo(long nextRevision, ResponseHeader header, List<ByteString> encoded) {
        WatchResponse.Builder response =
                WatchResponse.newBuilder().setHeader(header.toBuilder().setRevision(nextRevision - 1));
        return new SharedResponse(response.addAllEvents(encoded).build(), nextRevision);
    }

    /**
     * An event and its encoding as {@code mvccpb.Event}. The watch loop encodes it lazily, with or without the previous
     * row, and caches both forms for all watchers and ranges. Rows are copied, never decoded.
     *
     * <p>Layout: {@code type} = 1 (absent for a put), {@code kv} = 2, {@code prev_kv} = 3.
     */
    static final class EncodedEvent {

        private static final int TYPE = 1;
        private static final int KV = 2;
        private static final int PREV_KV = 3;

        private final long revision;
        private final Event event;
        private final EventHistory history;
        private @Nullable ByteString plain;
        private @Nullable ByteString withPrevious;
        private @Nullable SharedResponse plainResponse;
        private @Nullable SharedResponse responseWithPrevious;
        private @Nullable SharedResponse deferred;

        EncodedEvent(long revision, Event event, EventHistory history) {
            this.revision = revision;
            this.event = event;
            this.history = history;
        }

        boolean isPut() {
            return event.type() == Event.Type.PUT;
        }

        /** Returns an upper bound on the encoded size, including {@code prev_kv}. */
        private long sizeBytes() {
            return 24L + event.row().length + event.previousBytes();
        }

        /** Returns the response that holds only this event, which watchers of different key ranges share. */
        private SharedResponse response(ResponseHeader header, boolean previous) throws StorageException {
            SharedResponse response = previous ? responseWithPrevious : plainResponse;
            if (response == null) {
                response = new SharedResponse(WatchResponse.newBuilder()
                        .setHeader(header)
                        .addEvents(bytes(previous))
                        .build());
                if (previous) {
                    responseWithPrevious = response;
                } else {
                    plainResponse = response;
                }
            }
            return response;
        }

        private ByteString bytes(boolean previous) throws StorageException {
            return previous ? withPrevious() : plain();
        }

        private ByteString plain() {
            if (plain == null) {
                plain = encode(null);
            }
            return plain;
        }

        private ByteString withPrevious() throws StorageException {
            if (withPrevious == null) {
                byte[] row = previousRow(history.compactedRevision());
                withPrevious = row == null ? plain() : encode(row);
            }
            return withPrevious;
        }

        /** Returns the event's {@code prev_kv}. As in etcd, null if the revision before the event is compacted. */
        private byte @Nullable [] previousRow(long compactedRevision) throws StorageException {
            Revision previous = event.previous();
            if (previous == null || revision - 1 < compactedRevision) {
                return null;
            }
            return history.row(previous);
        }

        private ByteString encode(byte @Nullable [] previousRow) {
            int type = event.type() == Event.Type.DELETE ? 1 : 0;
            int size = (type == 0 ? 0 : CodedOutputStream.computeEnumSize(TYPE, type))
                    + CodedOutputStream.computeByteArraySize(KV, event.row())
                    + (previousRow == null ? 0 : CodedOutputStream.computeByteArraySize(PREV_KV, previousRow));
            byte[] bytes = new byte[size];
            try {
                CodedOutputStream out = CodedOutputStream.newInstance(bytes);
                if (type != 0) {
                    out.writeEnum(TYPE, type);
                }
                out.writeByteArray(KV, event.row());
                if (previousRow != null) {
                    out.writeByteArray(PREV_KV, previousRow);
                }
                out.checkNoSpaceLeft();
            } catch (IOException e) {
                throw new UncheckedIOException("writing to an array cannot fail", e);
            }
            return UnsafeByteOperations.unsafeWrap(bytes);
        }
    }
}
