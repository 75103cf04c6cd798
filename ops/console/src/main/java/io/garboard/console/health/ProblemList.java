package io.garboard.console.health;

import io.garboard.console.wire.Finding;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A member's problems, and the log lines for their beginning and end. One thread updates it, and any may read it. */
public final class ProblemList {
    private static final Logger LOG = LoggerFactory.getLogger(ProblemList.class);

    // The list travels to the other members.
    private static final int PER_CODE_MAX = 10;

    private record Key(ProblemCode code, String subject) {}

    private record Onset(long nanos, long millis) {}

    private final String memberName;
    private final InstantSource clock;
    private final LongSupplier nanoClock;
    private final Map<Key, Onset> onsets = new HashMap<>();
    private volatile Map<Key, Finding> listed = Map.of();

    public ProblemList(String memberName, InstantSource clock, LongSupplier nanoClock) {
        this.memberName = memberName;
        this.clock = clock;
        this.nanoClock = nanoClock;
    }

    public String memberName() {
        return memberName;
    }

    /** Takes all that the checks have found. Of two with the same code and subject, the first counts. */
    public void update(List<Problem> found) {
        Onset now = new Onset(nanoClock.getAsLong(), clock.millis());
        Set<Key> present = new HashSet<>();
        Map<ProblemCode, Integer> counts = new EnumMap<>(ProblemCode.class);
        Map<Key, Finding> next = new LinkedHashMap<>();
        for (Problem problem :
                found.stream().sorted(Comparator.comparing(Problem::code)).toList()) {
            Key key = new Key(problem.code(), problem.subject());
            if (counts.merge(key.code, 1, Integer::sum) <= PER_CODE_MAX && present.add(key)) {
                Onset onset = onsets.computeIfAbsent(key, first -> now);
                if (now.nanos - onset.nanos >= key.code.graceNanos
                        && next.keySet().stream().noneMatch(worse -> key.code.followsFrom(worse.code))) {
                    next.put(key, problem.finding(memberName, onset.millis));
                }
            }
        }
        logChanges(next, now);
        onsets.keySet().retainAll(present);
        listed = next;
    }

    private void logChanges(Map<Key, Finding> next, Onset now) {
        listed.forEach((key, finding) -> {
            if (!next.containsKey(key)) {
                LOG.atInfo()
                        .addKeyValue("code", finding.getCode())
                        .addKeyValue("problem", finding.getText())
                        .addKeyValue(
                                "lastedSeconds",
                                TimeUnit.NANOSECONDS.toSeconds(now.nanos - onsets.getOrDefault(key, now).nanos))
                        .log("problem ended");
            }
        });
        next.forEach((key, finding) -> {
            if (!listed.containsKey(key)) {
                LOG.atWarn()
                        .addKeyValue("code", finding.getCode())
                        .addKeyValue("severity", key.code.severity())
                        .addKeyValue("problem", finding.getText())
                        .addKeyValue("lastError", finding.getError())
                        .addKeyValue("nextStep", finding.getAdvice())
                        .addKeyValue("runbook", finding.getRunbook())
                        .log("problem began");
            }
        });
    }

    /** Worst first. */
    public List<Finding> findings() {
        return List.copyOf(listed.values());
    }

    public boolean has(ProblemCode code) {
        return listed.keySet().stream().anyMatch(key -> key.code == code);
    }

    /** The problems that can keep users from logging in. */
    public List<Finding> outages() {
        return listed.entrySet().stream()
                .filter(entry -> entry.getKey().code.isOutage())
                .map(Map.Entry::getValue)
                .toList();
    }
}
