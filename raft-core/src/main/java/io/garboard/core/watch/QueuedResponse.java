package io.garboard.core.watch;

import io.garboard.etcd.wire.WatchResponse;
import java.util.ArrayList;
import java.util.List;

/** Consecutive responses for one watcher, which are sent as one. Guarded by the response queue while it is queued. */
final class QueuedResponse {

    private final long watchId;
    private final boolean allowsFragments;
    private final List<SharedResponse> parts = new ArrayList<>(1);
    private long sizeBytes;
    private long costBytes;
    private int completeParts;

    QueuedResponse(long watchId, boolean allowsFragments) {
        this.watchId = watchId;
        this.allowsFragments = allowsFragments;
    }

    void add(SharedResponse part, int partCostBytes) {
        parts.add(part);
        sizeBytes += part.sizeBytes();
        costBytes += partCostBytes;
    }

    long watchId() {
        return watchId;
    }

    boolean allowsFragments() {
        return allowsFragments;
    }

    List<SharedResponse> parts() {
        return parts;
    }

    long sizeBytes() {
        return sizeBytes;
    }

    /** Returns the bytes that this response counts against its queue's limit. */
    long costBytes() {
        return costBytes;
    }

    /** Returns whether all parts are ready to send. If not, {@code onProgress} runs when the next part is ready. */
    boolean isComplete(Runnable onProgress) {
        while (completeParts < parts.size() && parts.get(completeParts).isComplete(onProgress)) {
            completeParts++;
        }
        return completeParts == parts.size();
    }

    /** Merges the events of all parts into one response, with the last part's header. */
    WatchResponse build() {
        if (parts.size() == 1) {
            return parts.get(0).to(watchId);
        }
        WatchResponse.Builder merged = WatchResponse.newBuilder().setWatchId(watchId);
        parts.forEach(part -> part.appendTo(merged));
        return merged.build();
    }
}
