package io.garboard.core.service;

import io.garboard.core.error.EtcdError;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import org.jspecify.annotations.Nullable;

/**
 * One client's watch stream: any number of watchers whose responses come out of one bounded queue, in order.
 *
 * <p>One thread at a time may make requests. They are processed in order, and their responses come from {@link #poll}.
 * A slow reader costs bounded memory: when the queue is full, its watchers fall back to reading history.
 */
public interface WatchStream {

    /** Creates a watcher. The response has {@code created} set, and also {@code canceled} if it is refused. */
    void create(WatchCreateRequest request);

    /** Cancels a watcher. The response has {@code canceled} set; an unknown id gets no response. */
    void cancel(long watchId);

    /** Requests a progress response with watch id -1. It is sent only if all of the stream's watchers are synced. */
    void requestProgress();

    /** Whether the transport should read another request. After false, {@code onReady} signals when to ask again. */
    default boolean acceptsRequests() {
        return true;
    }

    /**
     * Takes the next response, or null if there is none now. Called by one thread at a time, when the transport has room
     * for another message, or if this stream {@link #holdsFragments}.
     */
    @Nullable
    WatchResponse poll();

    /** Returns about the size of the next response with all its fragments, or 0 if there is none or it is unknown. */
    default long nextResponseBytes() {
        return 0;
    }

    /**
     * Whether the last response was a fragment whose rest is in memory. The transport must take that rest at once, room
     * or not, so that its limits count a stalled client's whole response.
     */
    default boolean holdsFragments() {
        return false;
    }

    /**
     * Returns the error with which the member ended this stream, or null while it is open. Ending it calls
     * {@code onReady}; the transport then closes the gRPC stream with this error once {@link #poll} returns null.
     */
    default @Nullable EtcdError ended() {
        return null;
    }

    /** Closes the stream and drops all its watchers. Idempotent. */
    void close();
}
