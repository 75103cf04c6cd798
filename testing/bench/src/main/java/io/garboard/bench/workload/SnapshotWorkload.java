package io.garboard.bench.workload;

import io.garboard.bench.load.Latencies;
import io.garboard.bench.load.LoadResult;
import io.garboard.bench.wire.RpcMethod;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Measures the download of a million-object snapshot (one operation is one MiB), then its effect on puts. */
final class SnapshotWorkload implements Workload {

    private static final int OBJECTS = 1_000_000;

    @Override
    public String name() {
        return "snapshot";
    }

    @Override
    public String summary() {
        return "saving 1,000,000 objects, and puts before and meanwhile";
    }

    @Override
    public List<Integer> defaultInFlight() {
        return List.of(64);
    }

    @Override
    public String effectOnStore() {
        return "adds a million keys, and downloads all its data";
    }

    @Override
    public List<Figures> run(Session session) throws IOException {
        int objects = session.scaled(OBJECTS);
        Disturbance.prepare(session, objects, objects, session.valueSizeBytes());
        Measurement measurement = Measurement.start(session);
        long start = System.nanoTime();
        long bytes = OneCall.alone(session, RpcMethod.SNAPSHOT, new byte[0]);
        LoadResult saved = LoadResult.of(bytes >> 20, System.nanoTime() - start, Latencies.histogram());
        List<Figures> figures = new ArrayList<>(List.of(measurement.end("alone", saved, 0)));
        figures.addAll(Disturbance.measure(session, RpcMethod.SNAPSHOT, () -> new byte[0]));
        return figures;
    }
}
