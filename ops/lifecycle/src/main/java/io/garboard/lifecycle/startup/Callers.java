package io.garboard.lifecycle.startup;

import io.garboard.core.datadir.Markers;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The running members that have called a member which waits to start. They may be all that it knows of its cluster. */
final class Callers {

    private static final int CALLERS_MAX = 16;

    private final Markers markers;
    private final Map<List<String>, Long> recent = new ConcurrentHashMap<>();
    private final Set<List<String>> recorded;

    Callers(Markers markers) throws IOException {
        this.markers = markers;
        this.recorded = new LinkedHashSet<>(markers.callers());
    }

    /** Any thread; the other methods are confined to one. */
    void called(List<String> peerUrls, long nowNanos) {
        if (!peerUrls.isEmpty() && (recent.size() < CALLERS_MAX || recent.containsKey(peerUrls))) {
            recent.put(peerUrls, nowNanos);
        }
    }

    /** The peer URLs of those that were recorded, or have called since then. */
    Stream<List<String>> since(long nanos) {
        recent.values().removeIf(called -> called - nanos <= 0);
        return Stream.concat(recent.keySet().stream(), recorded.stream().filter(urls -> !urls.isEmpty()));
    }

    /** The leader stops calling when it has removed this member's old id, and a restart must not forget to ask for a new one. */
    void record() throws IOException {
        for (List<String> urls : recent.keySet()) {
            if (recorded.size() < CALLERS_MAX && !recorded.contains(urls)) {
                markers.addCaller(urls);
                recorded.add(urls);
            }
        }
    }

    boolean areRecorded() {
        return !recorded.isEmpty();
    }

    void clear() throws IOException {
        markers.clearCallers();
        recorded.clear();
    }
}
