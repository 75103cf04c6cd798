package io.garboard.conformance.migration;

import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Clusters of one that begin as copies of others. */
public final class Copies {

    private Copies() {}

    /** A server that a copy is to be made in, not started yet: what the original deletes at once is deleted at once there. */
    public static ServerProcess prepare(ServerKind kind) throws IOException {
        return ServerProcess.prepare(kind, "--max-txn-ops=10000");
    }

    /**
     * Restores a server from a snapshot, and starts it.
     *
     * @param access more flags of {@code garboard migrate}
     */
    public static void make(ServerProcess from, ServerProcess to, Path directory, String... access)
            throws IOException, InterruptedException {
        restore(from, to, directory, access);
        to.start();
    }

    /** The same without starting it. */
    public static void restore(ServerProcess from, ServerProcess to, Path directory, String... access)
            throws IOException, InterruptedException {
        String file = directory.resolve(from.clientPort() + ".db").toString();
        List<String> save = new ArrayList<>(List.of("migrate", "--from", from.endpoint(), "--save", file));
        save.addAll(List.of(access));
        Tool.GARBOARD.output(save.toArray(String[]::new));
        List<String> restore = new ArrayList<>(List.of("snapshot", "restore", file));
        restore.addAll(List.of("--data-dir", to.dataDirectory().toString()));
        restore.addAll(List.of("--initial-cluster-token", "copy-" + to.clientPort()));
        if (to.kind().isGarboard()) {
            restore.addAll(List.of("--backend", to.kind() == ServerKind.GARBOARD_SQLITE ? "sqlite" : "lmdb"));
        }
        Tool.of(to.kind()).output(restore.toArray(String[]::new));
    }
}
