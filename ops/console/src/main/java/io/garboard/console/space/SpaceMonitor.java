package io.garboard.console.space;

import com.google.protobuf.ByteString;
import io.garboard.console.KeyReader;
import io.garboard.console.wire.SpaceResponse;
import io.garboard.console.wire.SpaceSample;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.MemberMetric;
import io.garboard.core.service.MemberMetrics;
import io.garboard.core.service.WriteRefusal;
import io.garboard.core.task.Supervisor;
import io.garboard.etcd.wire.RangeResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows what fills the store while somebody asks, and a day of its growth always. Everything is counted anew now and then, in
 * small steps that leave most of the time to those who are served; where that takes long, there is an estimate meanwhile.
 *
 * <p>Any thread; the counting is done by one that may block.
 */
public final class SpaceMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(SpaceMonitor.class);

    /** As many as are counted before anybody notices. */
    private static final int COUNTED_AT_ONCE = 50_000;

    private static final int PAGE_ROWS = 10_000;
    /** Of the time that a page took: so much is left to others before the next one. */
    private static final int REST = 6;

    private static final long FRESH_MILLIS = 30_000;
    /** Of the time that the last count took: what takes long is not done all the time. */
    private static final int PAUSE = 20;

    private static final int SAMPLES_MAX = 24 * 60;

    private final KeyReader keys;
    private final KubernetesPrefixes kubernetes;

    private final MemberMetrics metrics;
    private final InstantSource clock;
    private final ScheduledExecutorService thread;
    /** Guarded by itself. */
    private final Deque<SpaceSample> history = new ArrayDeque<>();

    private volatile @Nullable Counted latest;
    private volatile int countedPercent;

    /** {@code expiresMillis}: when a request starts the next count; 0 for an estimate. */
    private record Counted(SpaceResponse usage, long beganMillis, long expiresMillis) {}

    public SpaceMonitor(
            KeyReader keys,
            KubernetesPrefixes kubernetes,
            MemberMetrics metrics,
            InstantSource clock,
            ScheduledExecutorService thread) {
        this.keys = keys;
        this.kubernetes = kubernetes;
        this.metrics = metrics;
        this.clock = clock;
        this.thread = thread;
        var unused = thread.scheduleWithFixedDelay(this::sample, 0, 1, TimeUnit.MINUTES);
    }

    private void sample() {
        synchronized (history) {
            history.addLast(SpaceSample.newBuilder()
                    .setTimeMillis(clock.millis())
                    .setDiskInUseBytes(metrics.value(MemberMetric.DB_IN_USE_BYTES))
                    .setKeys(metrics.value(MemberMetric.KEYS))
                    .setRevision(metrics.value(MemberMetric.CURRENT_REVISION))
                    .build());
            if (history.size() > SAMPLES_MAX) {
                history.removeFirst();
            }
        }
    }

    /**
     * What is known, and sees to it that the next answer is fresh. Only the first one is waited for: an estimate, if there
     * is much to count.
     */
    public synchronized CompletableFuture<SpaceResponse> ask() {
        Counted known = latest;
        if (known == null) {
            return CompletableFuture.supplyAsync(() -> withFigures(first()), thread);
        }
        if (isOld(known) && countedPercent == 0) {
            // Already in this response, so that the caller knows to ask again.
            countedPercent = 1;
            thread.execute(() -> refresh(known));
        }
        return CompletableFuture.completedFuture(withFigures(known));
    }

    private boolean isOld(Counted known) {
        return clock.millis() > known.expiresMillis;
    }

    private SpaceResponse withFigures(Counted known) {
        SpaceResponse.Builder response = known.usage.toBuilder()
                .setAgeMillis(clock.millis() - known.beganMillis)
                .setCountedPercent(countedPercent)
                .setDiskBytes(metrics.value(MemberMetric.DB_TOTAL_SIZE_BYTES))
                .setDiskInUseBytes(metrics.value(MemberMetric.DB_IN_USE_BYTES))
                .setQuotaUsedBytes(metrics.value(MemberMetric.QUOTA_USED_BYTES))
                .addAllRefusals(
                        metrics.refusals().stream().map(WriteRefusal::text).toList())
                .setQuotaBytes(metrics.value(MemberMetric.QUOTA_BYTES));
        synchronized (history) {
            return response.addAllHistory(history).build();
        }
    }

    // ---- on the thread that may block ----

    private Counted first() {
        Counted known = latest;
        if (known != null) {
            return known;
        }
        try {
            Counted first = metrics.value(MemberMetric.KEYS) > COUNTED_AT_ONCE ? estimate() : count(false);
            publish(first);
            return first;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("the member stops");
        }
    }

    private void refresh(Counted known) {
        Counted next = null;
        try {
            next = count(true);
        } catch (IOException e) {
            LOG.warn("storage usage scan failed: {}", e.getMessage());
        } catch (RuntimeException | Error e) {
            Supervisor.logRequestFailure(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            // After a failure, callers get the previous count instead of waiting for one attempt after another.
            publish(next != null ? next : new Counted(known.usage, known.beganMillis, clock.millis() + FRESH_MILLIS));
        }
    }

    private synchronized void publish(Counted counted) {
        latest = counted;
        countedPercent = 0;
    }

    private Counted estimate() throws IOException, InterruptedException {
        long began = clock.millis();
        SpaceResponse usage = SpaceResponse.newBuilder()
                .setRevision(metrics.value(MemberMetric.CURRENT_REVISION))
                .setEstimated(true)
                .addAllUsage(SpaceEstimate.of(keys, kubernetes))
                .build();
        return new Counted(usage, began, 0);
    }

    /** Every key is counted once, as it is when its turn comes. */
    private Counted count(boolean inSmallSteps) throws IOException, InterruptedException {
        long began = clock.millis();
        long revision = metrics.value(MemberMetric.CURRENT_REVISION);
        SpaceCount count = new SpaceCount(kubernetes);
        ByteString next = ByteString.EMPTY;
        boolean more = true;
        while (more) {
            long startNanos = System.nanoTime();
            SpaceCount page = new SpaceCount(kubernetes);
            RangeResponse answer =
                    page.read(keys, KeyReader.from(next).setLimit(PAGE_ROWS).build());
            long all = count.rows() + answer.getCount();
            count.add(page);
            more = answer.getMore();
            next = KeyReader.after(page.lastKey());
            countedPercent = (int) Math.max(1, 100 * count.rows() / Math.max(1, all));
            if (more && inSmallSteps) {
                TimeUnit.NANOSECONDS.sleep(REST * (System.nanoTime() - startNanos));
            }
        }
        SpaceResponse usage = SpaceResponse.newBuilder()
                .setRevision(revision)
                .addAllUsage(count.usage())
                .addAllLargest(count.largest())
                .addAllMostWritten(count.mostWritten())
                .build();
        long now = clock.millis();
        return new Counted(usage, began, now + Math.max(FRESH_MILLIS, PAUSE * (now - began)));
    }
}
