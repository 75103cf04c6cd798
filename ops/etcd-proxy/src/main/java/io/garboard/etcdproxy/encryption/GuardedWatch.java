package io.garboard.etcdproxy.encryption;

import io.garboard.core.service.RequestContext;
import io.garboard.core.service.WatchService;
import io.garboard.core.service.WatchStream;
import io.garboard.encryption.member.ForwardingWatchStream;
import io.garboard.etcd.wire.WatchResponse;
import org.jspecify.annotations.Nullable;

/** Wraps the upstream's Watch service, and holds events back while this proxy may lack the keys to decrypt them. */
record GuardedWatch(WatchService upstream, Registration registration) implements WatchService {

    @Override
    public WatchStream open(RequestContext context, Runnable onReady) {
        return new ForwardingWatchStream(upstream.open(context, onReady)) {

            @Override
            public @Nullable WatchResponse poll() {
                return registration.isCurrentOrElse(onReady) ? stream.poll() : null;
            }
        };
    }
}
