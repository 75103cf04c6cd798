package io.garboard.simulation;

import static io.garboard.core.service.RequestContext.INTERNAL;

import io.garboard.etcd.wire.RangeResponse;
import java.util.List;
import java.util.Map;

/** The clients that run through every mistake and its recovery. Each one's cache must end equal to the store. */
final class Caches {

    private static final long SECOND = ManagedWorld.SECOND;
    private static final int EQUAL_WITHIN_SECONDS = 30;

    private final OperatorSimulation world;

    /** Reconnects as soon as a member serves. */
    private final CacheClient eager = new CacheClient();

    /** Reconnects only after the recovery, when the revision may have passed the one that it has seen. */
    private final CacheClient late = new CacheClient();

    private boolean isExcused;
    private int turns;

    Caches(OperatorSimulation world) {
        this.world = world;
    }

    void start() {
        eager.poll();
        late.poll();
        // A client of two clusters that a person runs side by side cannot be right.
        if (!eager.isConnected() && !world.histories.isSplitByHand()) {
            connect(eager);
        }
        world.schedule.after(SECOND, this::start);
    }

    private void connect(CacheClient client) {
        List<Setup> serving = world.setups.stream()
                .filter(setup -> setup.serves() && setup.life().member.hasLeader())
                .toList();
        if (!serving.isEmpty()) {
            client.connect(serving.get(turns++ % serving.size()).life());
        }
    }

    /** No member can know that this round's mistake has set it back, so the operator has to restart the clients. */
    void excuse() {
        isExcused = true;
    }

    /** Call when the cluster is healthy. */
    void verify() {
        for (CacheClient client : List.of(eager, late)) {
            if (isExcused) {
                client.restart();
            }
            awaitEqual(client);
        }
        isExcused = false;
    }

    private void awaitEqual(CacheClient client) {
        for (int second = 0; ; second++) {
            if (!client.isConnected()) {
                connect(client);
            }
            world.runFor(SECOND);
            RangeResponse all = world.admin.call(
                    world.setups.get(0), "list", (member, done) -> member.kv().range(INTERNAL, CacheClient.ALL, done));
            Map<String, Long> stored = CacheClient.contentOf(all);
            client.poll();
            if (client.isConnected() && client.cache().equals(stored)) {
                return;
            } else if (second == EQUAL_WITHIN_SECONDS) {
                throw new Violation("a client's cache differs from the store. At revision " + client.revision()
                        + " it has " + client.cache() + ", and the store has " + stored);
            }
        }
    }
}
