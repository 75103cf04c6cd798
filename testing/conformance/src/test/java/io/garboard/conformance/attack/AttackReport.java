package io.garboard.conformance.attack;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What an attack did to the honest client and to the server.
 *
 * @param failure of the attacker, which is that of an honest client if there is one
 * @param mostBytes the server's memory, without what it has mapped of files
 * @param cpuSeconds the server's, of all its threads; 0 if it did not live
 */
record AttackReport(
        Attack attack,
        Latencies atRest,
        Latencies attacked,
        Optional<Throwable> failure,
        long mostBytes,
        double mostDirectBytes,
        long logBytes,
        double cpuSeconds,
        boolean isAlive) {

    /**
     * What {@link Attack#BUSY_CORE} made of 8 ms on two cores where nothing else ran: the attacker keeps a core busy too,
     * and what that costs an honest client is not the server's doing.
     */
    private static final double LEAST_AT_REST_MILLIS = 12;

    /** How many times slower the slowest of a hundred requests were. */
    double ratio() {
        return attacked.p99Millis() / Math.max(atRest.p99Millis(), LEAST_AT_REST_MILLIS);
    }

    /** Of all honest clients. */
    List<String> errors() {
        return Stream.concat(attacked.errors().stream(), failure.map(Throwable::toString).stream())
                .toList();
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "attack=%s p99AtRestMillis=%.1f p99Millis=%.1f ratio=%.1f errors=%d rssMiB=%d directMiB=%.0f logBytes=%d"
                        + " serverCpuSeconds=%.1f alive=%s",
                attack,
                atRest.p99Millis(),
                attacked.p99Millis(),
                ratio(),
                errors().size(),
                mostBytes >> 20,
                mostDirectBytes / (1 << 20),
                logBytes,
                cpuSeconds,
                isAlive);
    }
}
