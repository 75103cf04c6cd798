package io.garboard.health;

import io.garboard.core.cluster.LinkError;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.MemberMetric;
import io.garboard.core.service.MemberMetrics;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.WriteOutcomes;
import io.garboard.etcd.rpc.MemberListResponse;
import java.time.Duration;
import java.util.Comparator;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Detects failing writes and failing linearizable reads, whatever the cause. */
public final class OutcomeCheck implements Check {

    /** How long a failure is remembered. Exceeds the request timeout, so repeated timeouts look like one outage. */
    private static final Duration WINDOW = Duration.ofSeconds(10);

    private static final long PROBE_NANOS = Duration.ofSeconds(4).toNanos();

    private final MemberMetrics metrics;
    private final Consumer<ResponseCallback<MemberListResponse>> linearizableRead;
    private final LongSupplier nanoClock;
    private final Increase applied = new Increase(WINDOW);
    private final Increase failed = new Increase(WINDOW);
    private long appliedIndex;
    private long probedNanos;
    private volatile boolean probing;
    private volatile long confirmedNanos;
    private volatile String readError = "";

    public OutcomeCheck(
            MemberMetrics metrics,
            Consumer<ResponseCallback<MemberListResponse>> linearizableRead,
            LongSupplier nanoClock) {
        this.metrics = metrics;
        this.linearizableRead = linearizableRead;
        this.nanoClock = nanoClock;
        this.probedNanos = nanoClock.getAsLong();
        this.confirmedNanos = probedNanos;
    }

    @Override
    public void run(Consumer<Problem> found) {
        long nowNanos = nanoClock.getAsLong();
        WriteOutcomes writes = metrics.writes();
        long indexBefore = appliedIndex;
        appliedIndex = metrics.value(MemberMetric.PROPOSALS_APPLIED);
        double failures = failed.update(nowNanos, (double) writes.failed());
        if (failures > applied.update(nowNanos, (double) writes.applied())
                || (writes.waiting() && appliedIndex == indexBefore)) {
            found.accept(explained(ProblemCode.WRITES_FAIL.of("Writes fail"), failures > 0 ? writes.lastError() : ""));
        }
        if (!probing && nowNanos - probedNanos >= PROBE_NANOS) {
            probedNanos = nowNanos;
            probing = true;
            linearizableRead.accept(new Probe());
        }
        if (nowNanos - confirmedNanos > WINDOW.toNanos()) {
            found.accept(explained(ProblemCode.READS_FAIL.of("Linearizable reads fail"), readError));
        }
    }

    /** Adds an error to the problem. Prefers a peer connection's error to the timeout that it causes. */
    private Problem explained(Problem problem, String error) {
        if (error.equals(EtcdError.TOO_MANY_REQUESTS.text())) {
            return problem.withError(error)
                    .withNextStep("The member is overloaded. Find the busy client with garboard top.");
        }
        return metrics.linkErrors().values().stream()
                .max(Comparator.comparing((LinkError link) -> link.kind() == LinkError.Kind.ENTRIES_LOST)
                        .thenComparing(LinkError::text))
                .map(link -> problem.withError(link).withNextStep(LinkAdvice.forRunningMember(link.kind())))
                .orElse(problem.withError(error));
    }

    private final class Probe implements ResponseCallback<MemberListResponse> {
        @Override
        public void succeed(MemberListResponse response) {
            confirmedNanos = nanoClock.getAsLong();
            readError = "";
            probing = false;
        }

        @Override
        public void fail(EtcdError error) {
            readError = error.text();
            probing = false;
        }
    }
}
