package io.garboard.bench.workload;

import io.garboard.bench.wire.RpcMethod;
import java.io.IOException;
import java.util.List;

/**
 * Measures how Defragment affects concurrent puts. Most of the data is compacted first, because a server with no space
 * to reclaim may respond at once.
 */
final class DefragmentWorkload implements Workload {

    private static final int OBJECTS = 100_000;
    private static final int REVISIONS_EACH = 4;

    @Override
    public String name() {
        return "defragment";
    }

    @Override
    public String summary() {
        return "puts before and during Defragment of 100,000 objects after a compaction of 400,000";
    }

    @Override
    public List<Integer> defaultInFlight() {
        return List.of(64);
    }

    @Override
    public String effectOnStore() {
        return "discards all its history, and defragments a member";
    }

    @Override
    public List<Figures> run(Session session) throws IOException {
        Disturbance.prepare(session, session.scaled(OBJECTS), session.scaled(OBJECTS), session.valueSizeBytes());
        return Disturbance.measure(session, RpcMethod.DEFRAGMENT, () -> createFreeSpace(session));
    }

    /** Frees space, and returns the Defragment request. Runs just before the call, or puts would reuse the space. */
    private static byte[] createFreeSpace(Session session) throws IOException {
        int objects = session.scaled(OBJECTS);
        Disturbance.prepare(session, REVISIONS_EACH * objects, objects, session.valueSizeBytes());
        OneCall.alone(session, RpcMethod.COMPACT, CompactWorkload.everything(session));
        return new byte[0];
    }
}
