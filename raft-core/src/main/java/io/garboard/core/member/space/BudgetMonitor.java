package io.garboard.core.member.space;

import com.google.protobuf.ByteString;
import io.garboard.core.command.Offender;
import io.garboard.core.member.state.MemberState;
import io.garboard.core.mvcc.KeyRange;
import io.garboard.core.quota.Budget;
import io.garboard.core.quota.GrowthTracker;
import io.garboard.core.quota.GrowthTracker.Review;
import io.garboard.core.quota.Limits;
import io.garboard.core.quota.Usage;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.WriteRefusal;
import io.garboard.core.service.WriteRefusal.Cause;
import io.garboard.etcd.rpc.ResponseHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the usage of one quota or of the memory limit, and logs its <em>offenders</em>: the resources whose growth has
 * filled it. A <em>review</em> recomputes them on a worker thread. Thread-safe, except {@link #tick}.
 */
final class BudgetMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(BudgetMonitor.class);

    private static final long RELEASE_TICKS = 10_000 / MemberSpace.TICK_MILLIS;

    /**
     * The behaviour specific to one quota or limit. By default, its offenders (the resources whose growth has filled
     * it) are local to this member, and are not replicated.
     */
    interface Meter {
        long usedBytes();

        /** Returns the setting that log messages advise the operator to raise. */
        String remedy();

        /**
         * Returns the heap that clients use beyond their reserved share. It does not count against the limit, but does
         * count against the ceilings: the higher thresholds at which even Kubernetes' writes are refused.
         */
        default long borrowedBytes() {
            return 0;
        }

        default boolean isExceeded(long usedBytes, Limits limits) {
            return usedBytes >= limits.limit() || usedBytes + borrowedBytes() >= limits.createCeiling();
        }

        default List<Offender> offenders(Review last) {
            return last.offenders();
        }

        default void publish(List<Offender> offenders, ResponseCallback<ResponseHeader> done) {
            done.succeed(ResponseHeader.getDefaultInstance());
        }
    }

    private final Cause cause;
    private final ByteString prefix;
    private final Limits limits;
    private final Meter meter;
    private final KubernetesPrefixes kubernetes;
    private final MemberState state;

    private final SharedTask review;

    private volatile Review last;

    // Accessed only by runReview, whose runs never overlap.
    private GrowthTracker growth;
    private int snapshots;

    // Confined to the scheduler.
    private List<WriteRefusal> logged = List.of();
    private boolean loggedReserve;
    private long ticks;

    BudgetMonitor(
            Cause cause,
            ByteString prefix,
            Limits limits,
            Meter meter,
            KubernetesPrefixes kubernetes,
            MemberState state,
            Executor worker) {
        this.cause = cause;
        this.prefix = prefix;
        this.limits = limits;
        this.meter = meter;
        this.kubernetes = kubernetes;
        this.state = state;
        this.growth = new GrowthTracker(limits, state.store().currentRevision() <= 1, this::sample);
        this.review = new SharedTask(worker, this::runReview);
        this.last = Review.none(limits);
    }

    long usedBytes() {
        return meter.usedBytes();
    }

    long garbageBytes() {
        return last.garbageBytes();
    }

    /** Returns how many bytes may be written before the usage per resource is measured again; 0 if that is due. */
    long bytesUntilReview(long usedBytes) {
        Review now = last;
        return now.isDue(usedBytes, meter.isExceeded(usedBytes, limits)) ? 0 : now.nextBytes() - usedBytes;
    }

    /** If the quota or limit is already exceeded, returns its state with the write's cost added. Otherwise null. */
    @Nullable
    Budget exceeded(long usedBytes, long costBytes) {
        Review now = last;
        return meter.isExceeded(usedBytes, limits)
                ? new Budget(
                        cause,
                        prefix,
                        limits,
                        usedBytes + meter.borrowedBytes() + costBytes,
                        now.reclaimableBytes(),
                        now.expectedBytes(),
                        meter.offenders(now))
                : null;
    }

    void review(ResponseCallback<Boolean> callback) {
        review.request(callback);
    }

    private void runReview(ResponseCallback<ResponseHeader> done) {
        if (snapshots != state.store().replacements()) {
            // The size change from installing a snapshot must not count as any resource's growth.
            snapshots = state.store().replacements();
            growth = new GrowthTracker(limits, false, this::sample);
        }
        long compacted = state.store().finishedCompactRevision();
        long usedBytes = usedBytes();
        Review next = growth.review(
                usedBytes, meter.isExceeded(usedBytes, limits), compacted, nowNanos(), meter.offenders(last));
        meter.publish(next.offenders(), done.then(header -> {
            last = next;
            done.succeed(header);
        }));
    }

    private long nowNanos() {
        return state.timer().nanoClock().getAsLong();
    }

    private Usage sample(long sinceRevision) {
        Usage usage = new Usage(cause, limits, kubernetes, state.store().currentRevision());
        state.store().visitUsage(KeyRange.ofPrefix(prefix), sinceRevision, usage::add);
        usage.endRun();
        if (cause == Cause.MEMORY) {
            usage.addLeases(state.lessor().heapBytes());
        }
        return usage;
    }

    /** Starts measuring the usage per resource if that is due, and logs new write refusals. Call on the scheduler. */
    void tick() {
        long usedBytes = usedBytes();
        boolean isDue = bytesUntilReview(usedBytes) == 0;
        // Review periodically too: deletions can unblock a resource's writes without lowering the used bytes.
        boolean mayRelease =
                ++ticks % RELEASE_TICKS == 0 && !meter.offenders(last).isEmpty();
        if (isDue || mayRelease || last.isStale(usedBytes, state.store().finishedCompactRevision(), nowNanos())) {
            review(ResponseCallback.ignore());
        }
        List<WriteRefusal> refusals = refusals();
        for (WriteRefusal refusal : refusals) {
            if (!logged.contains(refusal)) {
                String action =
                        refusal.hasNoOffender() ? "Raise" : "Stop its writer and delete what is not needed, or raise";
                LOG.warn(
                        "{}. {} {}: usedBytes={} limitBytes={}",
                        refusal.text(),
                        action,
                        meter.remedy(),
                        usedBytes,
                        limits.limit());
            }
        }
        logged = refusals;
        if (!isDue && !loggedReserve && refusals.isEmpty() && last.exceeded() && usedBytes >= limits.limit()) {
            LOG.warn(
                    "{} is reached and no resource stands out, so the store is too small. Its reserve is in use. Raise {}:"
                            + " usedBytes={} limitBytes={}",
                    cause.text(),
                    meter.remedy(),
                    usedBytes,
                    limits.limit());
            loggedReserve = true;
        }
        loggedReserve &= usedBytes >= limits.limit();
    }

    List<WriteRefusal> refusals() {
        Budget budget = exceeded(usedBytes(), 0);
        if (budget == null) {
            return List.of();
        }
        List<WriteRefusal> refusals = new ArrayList<>();
        for (Offender offender : budget.offenders()) {
            refusals.add(new WriteRefusal(
                    cause,
                    offender.getControlPlane(),
                    offender.getResource(),
                    offender.getNamespace(),
                    offender.getName(),
                    offender.getUpdates()));
        }
        if (budget.isExhausted(false)
                || (!prefix.isEmpty() && !kubernetes.contains(prefix.concat(ByteString.copyFromUtf8("/"))))) {
            refusals.add(new WriteRefusal(cause, "", prefix.toStringUtf8(), "", "", budget.isExhausted(true)));
        }
        return List.copyOf(refusals);
    }
}
