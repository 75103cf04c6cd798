package io.garboard.bench.workload;

import java.io.IOException;
import java.util.List;

/**
 * A deprecated workload name, kept as an alias of the most similar workload. {@code testing/drivers} measures the
 * original scenario with real clients.
 */
record DeprecatedWorkload(String name, Workload successor) implements Workload {

    @Override
    public String summary() {
        return "deprecated: runs " + successor.name() + "; see testing/drivers";
    }

    @Override
    public List<Integer> defaultInFlight() {
        return successor.defaultInFlight();
    }

    @Override
    public boolean isDeprecated() {
        return true;
    }

    @Override
    public String effectOnStore() {
        return successor.effectOnStore();
    }

    @Override
    public List<Figures> run(Session session) throws IOException, InterruptedException {
        return successor.run(session);
    }
}
