package io.garboard.conformance.attack;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One attack on a server, and an honest client that goes on meanwhile. */
final class AttackRun {

    private AttackRun() {}

    /** Measures the honest client at rest, and then under attack; the attack's own honest clients may need longer. */
    static AttackReport run(Victim victim, Attack attack, Duration rest, Duration time) throws Exception {
        try (HonestClient client = new HonestClient(victim)) {
            Latencies atRest = client.measure(System.nanoTime() + rest.toNanos());
            if (attack.followsRestart()) {
                victim.restart();
            }
            try (Usage usage = new Usage(victim)) {
                long untilNanos = System.nanoTime() + time.toNanos();
                CompletableFuture<Optional<Throwable>> attacker = CompletableFuture.supplyAsync(
                        () -> attack(victim, attack, untilNanos), task -> new Thread(task, "attacker").start());
                Latencies attacked = client.measure(untilNanos);
                return new AttackReport(
                        attack,
                        atRest,
                        attacked,
                        attacker.join(),
                        usage.mostBytes(),
                        usage.mostDirectBytes(),
                        usage.logBytes(),
                        usage.cpuSeconds(),
                        victim.server().isRunning());
            }
        }
    }

    /** What ended it before its time. */
    private static Optional<Throwable> attack(Victim victim, Attack attack, long untilNanos) {
        try {
            attack.run(victim, untilNanos);
            return Optional.empty();
        } catch (Exception | AssertionError e) {
            return Optional.of(e);
        }
    }
}
