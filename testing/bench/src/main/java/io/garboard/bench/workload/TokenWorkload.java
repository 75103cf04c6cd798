package io.garboard.bench.workload;

import io.garboard.bench.load.ClosedLoop;
import io.garboard.bench.load.LoadResult;
import io.garboard.bench.load.Requests;
import io.garboard.bench.server.Authentication;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Measures puts alternately with and without an auth token. Both use the same running members, because the variation
 * between identically started servers exceeds the cost of a token.
 */
final class TokenWorkload implements Workload {

    private static final int TURNS = 10;
    /** Each measurement opens new connections. Their warm-up time is the measured duration divided by this number. */
    private static final int WARM_UP_DIVISOR = 8;

    @Override
    public String name() {
        return "token";
    }

    @Override
    public String summary() {
        return "puts, alternately without and with authentication and a token, on the same server";
    }

    @Override
    public List<Integer> defaultInFlight() {
        return List.of(64);
    }

    @Override
    public String effectOnStore() {
        return "enables authentication, which locks out its clients";
    }

    @Override
    public boolean addsUser() {
        return true;
    }

    @Override
    public List<Figures> run(Session session) throws IOException {
        List<Figures> turns = new ArrayList<>();
        Requests puts = Workloads.puts(session);
        try (ClosedLoop loop = session.loop(puts)) {
            loop.run(session.warmUpNanos());
        }
        try (Authentication authentication = Authentication.of(session.servers())) {
            for (int i = 0; i < TURNS; i++) {
                turns.add(measure(session, puts, "without", null));
                String token = authentication.enable();
                try {
                    turns.add(measure(session, puts, "with", token));
                } finally {
                    authentication.disable(token);
                }
            }
        }
        return turns;
    }

    private static Figures measure(Session session, Requests puts, String part, @Nullable String token)
            throws IOException {
        session.servers().guardWith(token);
        try (ClosedLoop loop = session.loop(token, puts)) {
            loop.run(session.durationNanos() / WARM_UP_DIVISOR);
            Measurement measurement = Measurement.start(session);
            LoadResult load = loop.run(session.durationNanos());
            return measurement.end(part, load, load.operations() * session.valueSizeBytes());
        }
    }
}
