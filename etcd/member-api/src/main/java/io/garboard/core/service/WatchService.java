package io.garboard.core.service;

/** etcd's Watch service: each gRPC stream opens one {@link WatchStream}. */
public interface WatchService {

    /**
     * Opens a stream.
     *
     * @param onReady called on any thread when {@link WatchStream#poll} has a response after it returned null. It must
     *     not block. Spurious calls are possible, but none is missed
     */
    WatchStream open(RequestContext context, Runnable onReady);
}
