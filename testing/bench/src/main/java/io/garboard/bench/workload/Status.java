package io.garboard.bench.workload;

import io.garboard.bench.server.Probe;
import java.io.IOException;

final class Status {

    private Status() {}

    static long revision(Session session) throws IOException {
        return Probe.status(session.servers()).getHeader().getRevision();
    }
}
