package io.garboard.bench.workload;

import io.garboard.bench.load.LoadResult;
import io.garboard.bench.load.ProcessUsage;
import java.io.IOException;

/** Records the resource usage of servers and client at the start of a run, and computes the results at its end. */
final class Measurement {

    private static final double HUNDRED_THOUSAND = 1e5;
    private static final double NANOS_PER_MILLI = 1e6;

    private final Session session;
    private final ProcessUsage server;
    private final ProcessUsage client;

    private Measurement(Session session, ProcessUsage server) throws IOException {
        this.session = session;
        this.server = server;
        this.client = ProcessUsage.ofClient();
    }

    static Measurement start(Session session) throws IOException {
        return new Measurement(session, session.servers().usage());
    }

    /** Starts a measurement that includes the servers' resource usage since their launch. */
    static Measurement startOfProcess(Session session) throws IOException {
        return new Measurement(session, ProcessUsage.NONE);
    }

    /** Returns the run's results. {@code putBytes} is the total size of the values put; 0 omits the disk figure. */
    Figures end(String part, LoadResult load, long putBytes) throws IOException {
        ProcessUsage serverNow = session.servers().usage();
        ProcessUsage clientNow = ProcessUsage.ofClient();
        double per100k = HUNDRED_THOUSAND / load.operations();
        long readyNanos = session.servers().readyNanos();
        boolean seen = !Double.isNaN(serverNow.cpuSeconds());
        return new Figures(
                part,
                load,
                (serverNow.cpuSeconds() - server.cpuSeconds()) * per100k,
                (clientNow.cpuSeconds() - client.cpuSeconds()) * per100k,
                seen ? serverNow.peakResidentBytes() : Double.NaN,
                seen && putBytes > 0
                        ? (double) (serverNow.writtenBytes() - server.writtenBytes()) / putBytes
                        : Double.NaN,
                readyNanos > 0 ? readyNanos / NANOS_PER_MILLI : Double.NaN);
    }
}
