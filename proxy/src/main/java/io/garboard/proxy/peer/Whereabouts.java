package io.garboard.proxy.peer;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which process is one other member, and where. A member that has moved is followed to the address that it announces. A copy of its
 * disk has the same id, so the process that this member is connected to keeps its place, and the one at the listed address always gets
 * it back. Thread-safe.
 */
final class Whereabouts {

    private static final int CLONES_MAX = 16;

    enum Verdict {
        ADMIT,
        /** The connection goes to a copy, and must be closed. */
        ADMIT_ORIGINAL,
        REFUSE
    }

    private final long provenNanos;

    /** Addresses that called while the original ran. They are not followed when that restarts. */
    private final Set<List<String>> clones = new HashSet<>();

    /** When each address was first refused during this connection. */
    private final Map<List<String>, Long> refusedNanos = new HashMap<>();

    private List<String> movedTo = List.of();
    private @Nullable String connected;
    private boolean followed;

    /** @param provenNanos longer than a connection to a dead process lasts */
    Whereabouts(long provenNanos) {
        this.provenNanos = provenNanos;
    }

    /** @param process empty for an earlier release */
    synchronized void connected(String process, boolean atListedUrl) {
        connected = process;
        followed = !atListedUrl;
    }

    synchronized void disconnected() {
        connected = null;
        refusedNanos.clear();
    }

    /** @param announced empty unless the caller has moved */
    synchronized Verdict called(String process, List<String> announced, long nowNanos) {
        if (process.equals(connected)) {
            movedTo = followed ? announced : List.of();
            return Verdict.ADMIT;
        } else if (connected == null && !clones.contains(announced)) {
            movedTo = announced;
            return Verdict.ADMIT;
        } else if (announced.isEmpty()) {
            if (!followed) {
                return process.isEmpty() ? Verdict.ADMIT : Verdict.REFUSE;
            }
            addClone(movedTo);
            movedTo = List.of();
            return Verdict.ADMIT_ORIGINAL;
        }
        if (connected != null
                && refusedNanos.size() < CLONES_MAX
                && nowNanos - refusedNanos.computeIfAbsent(announced, urls -> nowNanos) >= provenNanos) {
            addClone(announced);
        }
        return Verdict.REFUSE;
    }

    private void addClone(List<String> urls) {
        if (!urls.isEmpty() && clones.size() < CLONES_MAX) {
            clones.add(urls);
        }
    }

    /** The caller's stream has ended, so its address is no longer tried. */
    synchronized void hungUp() {
        movedTo = List.of();
    }

    /** The operator has updated the member, which overrules what was seen. */
    synchronized void listedElsewhere() {
        clones.clear();
        followed = false;
    }

    synchronized List<String> movedTo() {
        return movedTo;
    }
}
