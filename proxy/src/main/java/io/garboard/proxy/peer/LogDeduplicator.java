package io.garboard.proxy.peer;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Remembers the latest distinct log messages, so that a retrying peer cannot flood the log. Thread-safe. */
final class LogDeduplicator {

    private static final int MAX_REMEMBERED = 256;

    private final Set<String> logged = Collections.newSetFromMap(Collections.synchronizedMap(new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
            return size() > MAX_REMEMBERED;
        }
    }));

    boolean isNew(String message) {
        return logged.add(message);
    }
}
