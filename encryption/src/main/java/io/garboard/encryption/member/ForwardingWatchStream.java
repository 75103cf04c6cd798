package io.garboard.encryption.member;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.rpc.WatchCreateRequest;
import org.jspecify.annotations.Nullable;

/** Passes everything but {@link #poll} on to another stream. */
public abstract class ForwardingWatchStream implements WatchStream {

    protected final WatchStream stream;

    protected ForwardingWatchStream(WatchStream stream) {
        this.stream = stream;
    }

    @Override
    public void create(WatchCreateRequest request) {
        stream.create(request);
    }

    @Override
    public void cancel(long watchId) {
        stream.cancel(watchId);
    }

    @Override
    public void requestProgress() {
        stream.requestProgress();
    }

    @Override
    public boolean acceptsRequests() {
        return stream.acceptsRequests();
    }

    @Override
    public long nextResponseBytes() {
        return stream.nextResponseBytes();
    }

    @Override
    public boolean holdsFragments() {
        return stream.holdsFragments();
    }

    @Override
    public @Nullable EtcdError ended() {
        return stream.ended();
    }

    @Override
    public void close() {
        stream.close();
    }
}
