package io.garboard.server.command;

import io.garboard.config.ErrorText;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Asks members for a backup until the one that takes the backups is found. That may change meanwhile. */
final class BackupWriterSearch {

    /** The start of every release's response from a member that does not take the backups. */
    private static final String DECLINED = "another member takes the backups";

    /** With the pauses between them, enough rounds for an election. */
    private static final int ROUNDS = 20;

    static final Duration PAUSE = Duration.ofMillis(500);

    interface Request {
        String sendTo(String endpoint) throws IOException;
    }

    record Saved(String endpoint, String text) {}

    private BackupWriterSearch() {}

    /** Only a member that has declined is asked again: after any other failure, it may have begun a backup. */
    static Saved run(List<String> endpoints, Request request, Runnable pause) throws IOException {
        Map<String, String> errors = new LinkedHashMap<>();
        List<String> candidates = endpoints;
        for (int round = 0; round < ROUNDS && !candidates.isEmpty(); round++) {
            if (round > 0) {
                pause.run();
            }
            for (String endpoint : candidates) {
                try {
                    return new Saved(endpoint, request.sendTo(endpoint));
                } catch (IOException e) {
                    errors.put(endpoint, ErrorText.of(e));
                }
            }
            candidates = candidates.stream()
                    .filter(endpoint -> errors.getOrDefault(endpoint, "").contains(DECLINED))
                    .toList();
        }
        String all = errors.entrySet().stream()
                .map(error ->
                        error.getKey() + ": " + (error.getValue().contains(DECLINED) ? DECLINED : error.getValue()))
                .collect(Collectors.joining("; "));
        throw new IOException(
                candidates.size() == endpoints.size()
                        ? all
                                + ". Give the endpoints of all members, and check with garboard status that they have a leader"
                        : all);
    }
}
