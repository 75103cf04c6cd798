package io.garboard.etcdproxy.encryption;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.WatchStream;
import io.garboard.encryption.member.ForwardingWatchStream;
import io.garboard.etcd.wire.WatchResponse;
import org.jspecify.annotations.Nullable;

/** A client-facing watch stream, which fails rather than deliver or skip an event that is still encrypted. */
final class ClientWatchStream extends ForwardingWatchStream {

    private final Runnable onReady;
    private volatile boolean failed;

    ClientWatchStream(WatchStream stream, Runnable onReady) {
        super(stream);
        this.onReady = onReady;
    }

    @Override
    public @Nullable WatchResponse poll() {
        WatchResponse next = failed ? null : stream.poll();
        if (next != null && next.getEventsList().stream().anyMatch(Ciphertexts::inEvent)) {
            failed = true;
            onReady.run();
            return null;
        }
        return next;
    }

    @Override
    public @Nullable EtcdError ended() {
        return failed ? EtcdError.VALUE_UNREADABLE : stream.ended();
    }
}
