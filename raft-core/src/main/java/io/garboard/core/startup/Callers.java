package io.garboard.core.startup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Name;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The running members that have called a member which waits to start. They may be all that it knows of its cluster. */
final class Callers {

    private static final int CALLERS_MAX = 16;
    private static final int NAME_CHARS_MAX = 200;

    private final DataDir dir;
    private final Map<List<String>, Long> recent = new ConcurrentHashMap<>();
    private final Set<String> recorded;

    Callers(DataDir dir) throws IOException {
        this.dir = dir;
        this.recorded = new TreeSet<>(dir.suffixes(Name.CALLER));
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
        return Stream.concat(
                recent.keySet().stream(),
                recorded.stream()
                        .filter(name -> !name.isEmpty())
                        .map(name -> List.of(URLDecoder.decode(name, UTF_8).split(",", -1))));
    }

    /** The leader stops calling when it has removed this member's old id, and a restart must not forget to ask for a new one. */
    void record() throws IOException {
        for (List<String> urls : recent.keySet()) {
            String encoded = URLEncoder.encode(String.join(",", urls), UTF_8);
            String name = encoded.length() > NAME_CHARS_MAX ? "" : encoded;
            if (recorded.size() < CALLERS_MAX && !recorded.contains(name)) {
                dir.add(Name.CALLER, name);
                recorded.add(name);
            }
        }
    }

    boolean areRecorded() {
        return !recorded.isEmpty();
    }

    void clear() throws IOException {
        dir.removeAll(Name.CALLER);
        recorded.clear();
    }
}
