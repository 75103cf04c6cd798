package io.garboard.bench.wire;

import java.io.IOException;

/** Ends a workload early, by throwing from its client's next poll. */
public interface Guard {
    Guard NONE = () -> {};

    void check() throws IOException;
}
