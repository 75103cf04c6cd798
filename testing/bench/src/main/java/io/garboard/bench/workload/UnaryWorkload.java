package io.garboard.bench.workload;

import io.garboard.bench.load.ClosedLoop;
import io.garboard.bench.load.LoadResult;
import io.garboard.bench.load.Requests;
import java.io.IOException;
import java.util.List;

/**
 * A workload of unary calls in a closed loop.
 *
 * @param preparedKeys the number of keys to preload, at {@code --scale} 1
 * @param puts whether each operation puts one value, so that write amplification can be computed
 * @param factory creates the requests; called after the keys are preloaded
 */
record UnaryWorkload(
        String name,
        String summary,
        List<Integer> defaultInFlight,
        int preparedKeys,
        boolean puts,
        RequestsFactory factory)
        implements Workload {

    private static final int LOW_CONCURRENCY = 8;
    private static final int SLOTS_OF_WARM_UP = 64;

    interface RequestsFactory {
        Requests create(Session session) throws IOException;
    }

    @Override
    public List<Figures> run(Session session) throws IOException {
        if (preparedKeys > 0) {
            Puts.prepare(session, session.scaled(preparedKeys), session.valueSizeBytes());
        }
        warmUpWithPuts(session);
        try (ClosedLoop loop = session.loop(factory.create(session))) {
            return List.of(measure(session, loop, "", puts ? session.valueSizeBytes() : 0));
        }
    }

    /**
     * Before a run with few requests in flight, warms the server up with many concurrent puts. Otherwise a JIT-compiled
     * server would stay cold for minutes. Both compared servers get this warm-up.
     */
    private static void warmUpWithPuts(Session session) throws IOException {
        if (session.inFlight() < LOW_CONCURRENCY) {
            try (ClosedLoop loop = session.loop(SLOTS_OF_WARM_UP, Workloads.puts(session))) {
                loop.run(session.warmUpNanos());
            }
        }
    }

    /** Warms up, then measures for the session's duration. */
    static Figures measure(Session session, ClosedLoop loop, String part, long putBytesPerOperation)
            throws IOException {
        loop.run(session.warmUpNanos());
        Measurement measurement = Measurement.start(session);
        LoadResult load = loop.run(session.durationNanos());
        return measurement.end(part, load, load.operations() * putBytesPerOperation);
    }
}
