package io.garboard.server.config;

import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Follows {@code --cluster-file}. A file that is missing or invalid leaves the last goal in force. One thread at a time. */
public final class ClusterFileWatch implements Supplier<ClusterGoal> {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterFileWatch.class);

    private final SelfManagedFlags flags;
    private ClusterGoal goal;
    private byte[] seen = {};
    private byte @Nullable [] parsed;
    private volatile String error = "";

    public ClusterFileWatch(SelfManagedFlags flags) {
        this.flags = flags;
        this.goal = flags.first();
    }

    @Override
    public ClusterGoal get() {
        Path file = flags.file();
        if (file == null) {
            return goal;
        }
        byte[] before = seen;
        try {
            seen = Files.readAllBytes(file);
        } catch (IOException e) {
            seen = new byte[0];
        }
        // Twice the same: half a file can be a valid, shorter list.
        if (Arrays.equals(seen, before) && !Arrays.equals(seen, parsed)) {
            parsed = seen;
            reload();
        }
        return goal;
    }

    private void reload() {
        try {
            ClusterGoal next = flags.read();
            error = "";
            if (!next.equals(goal)) {
                LOG.info(
                        "the cluster file has changed: members={}",
                        next.members().size());
                goal = next;
            }
        } catch (ConfigException e) {
            error = String.valueOf(e.getMessage());
            LOG.error("the cluster file is ignored, and would fail the next start: {}", e.getMessage());
        }
    }

    /** Any thread. */
    String error() {
        return error;
    }
}
