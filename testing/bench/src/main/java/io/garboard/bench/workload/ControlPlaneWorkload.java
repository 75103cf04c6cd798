package io.garboard.bench.workload;

import io.garboard.bench.load.ClosedLoop;
import java.io.IOException;
import java.util.List;

/**
 * The first minutes of a control plane, and the store's: nothing is warm. What counts is the processor time, not how fast it
 * goes.
 */
final class ControlPlaneWorkload implements Workload {

    private static final long ROUND_MILLIS = 1;

    @Override
    public String name() {
        return "control-plane";
    }

    @Override
    public String summary() {
        return "what Kubernetes writes until 1,000 pods are bound, from the first request of a new store on";
    }

    @Override
    public List<Integer> defaultInFlight() {
        return List.of(4);
    }

    @Override
    public List<Figures> run(Session session) throws IOException {
        ControlPlaneRequests requests = new ControlPlaneRequests(session);
        Measurement measurement = Measurement.start(session);
        try (Watchers watchers = new Watchers(session, requests.prefixes());
                ClosedLoop loop = session.loop(requests)) {
            loop.begin();
            while (!requests.isDone()) {
                loop.step(ROUND_MILLIS);
                watchers.poll();
            }
            loop.finish(System.nanoTime());
            Figures figures = measurement.end("", loop.result(), requests.putBytes());
            watchers.mustHaveHeard();
            return List.of(figures);
        }
    }
}
