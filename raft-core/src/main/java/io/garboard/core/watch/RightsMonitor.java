package io.garboard.core.watch;

import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.EventHistory;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.wire.WatchResponse;
import java.util.List;
import java.util.function.LongFunction;

/**
 * Cancels watchers whose user has lost permission to watch their range. The check runs after events are fetched and
 * before they are dispatched, so no watcher gets an event newer than the revocation. Confined to the watch loop.
 *
 * <p>etcd, by contrast, keeps such a watcher for as long as its stream is open.
 */
final class RightsMonitor {

    private final WatchPermissions permissions;
    private final WatcherGroup watchers;
    private final OpenStreams streams;
    private final EventHistory history;
    private final LongFunction<ResponseHeader> headers;
    private Object checked;

    RightsMonitor(
            WatchPermissions permissions,
            WatcherGroup watchers,
            OpenStreams streams,
            EventHistory history,
            LongFunction<ResponseHeader> headers) {
        this.permissions = permissions;
        this.watchers = watchers;
        this.streams = streams;
        this.history = history;
        this.headers = headers;
        this.checked = permissions.state();
    }

    /** Rechecks every watcher if permissions have changed since the last call. */
    void check() {
        Object now = permissions.state();
        if (!now.equals(checked)) {
            checked = now;
            streams.all().forEach(this::check);
        }
    }

    private void check(HubStream stream) {
        if (stream.user.isEmpty()) {
            // Authentication may have been enabled since the stream's watchers were created.
            stream.user = permissions.userOf(stream.context);
        }
        for (Watcher watcher : List.copyOf(stream.watchers.values())) {
            if (!permissions.permits(stream.user, watcher.range.range)) {
                stream.watchers.remove(watcher.id);
                watchers.remove(watcher);
                stream.responses.put(WatchResponse.newBuilder()
                        .setHeader(headers.apply(history.currentRevision()))
                        .setWatchId(watcher.id)
                        .setCanceled(true)
                        .setCancelReason(EtcdError.PERMISSION_DENIED.goText())
                        .build());
            }
        }
    }
}
