package io.garboard.bench.workload;

import io.garboard.bench.load.Latencies;
import io.garboard.bench.load.LoadResult;
import java.io.IOException;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * Measures the startup time. An operation is one start, and its latency is the time until every member has served a
 * linearizable read.
 *
 * @param keys the number of keys stored before the measured start, at {@code --scale} 1
 */
record ReadyWorkload(String name, String summary, int keys) implements Workload {

    private static final int VALUE_BYTES = 256;

    @Override
    public List<Integer> defaultInFlight() {
        return List.of(1);
    }

    @Override
    public boolean restarts() {
        return keys > 0;
    }

    @Override
    public List<Figures> run(Session session) throws IOException, InterruptedException {
        if (keys > 0) {
            Puts.prepare(session, session.scaled(keys), VALUE_BYTES);
            session.servers().restart();
        }
        Measurement measurement = Measurement.startOfProcess(session);
        Histogram latencies = Latencies.histogram();
        Latencies.record(latencies, session.servers().readyNanos());
        return List.of(measurement.end("", LoadResult.of(1, session.servers().readyNanos(), latencies), 0));
    }
}
