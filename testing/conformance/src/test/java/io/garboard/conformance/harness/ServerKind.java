package io.garboard.conformance.harness;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What can be started: etcd itself, Garboard on one of its backends, or Garboard's proxy with an etcd behind it. */
public enum ServerKind {
    ETCD,
    GARBOARD_LMDB,
    GARBOARD_SQLITE,
    PROXY;

    /**
     * The servers to hold against etcd: {@code -Dsut=etcd,garboard_lmdb}; Garboard on both engines by default, or on that of
     * {@code -Dengine=lmdb}, which leaves clusters with members on different engines as they are.
     */
    public static Stream<ServerKind> underTest() {
        String names = System.getProperty("sut", "");
        if (names.isEmpty()) {
            String backend = System.getProperty("engine", "");
            return Stream.of(GARBOARD_LMDB, GARBOARD_SQLITE)
                    .filter(kind -> backend.isEmpty() || kind.backend().equals(backend));
        }
        return Stream.of(names.toUpperCase(Locale.ROOT).split(",")).map(ServerKind::valueOf);
    }

    /** For tests whose subject depends on the engine: both, whatever {@code -Dengine} says. */
    public static Stream<ServerKind> onEveryBackend() {
        return System.getProperty("sut", "").isEmpty() ? Stream.of(GARBOARD_LMDB, GARBOARD_SQLITE) : underTest();
    }

    /** For tests whose subject does not depend on the backend: the first one under test. */
    public static ServerKind firstUnderTest() {
        return underTest().findFirst().orElseThrow();
    }

    public boolean isGarboard() {
        return this != ETCD;
    }

    /**
     * The command up to, not including, the flags both kinds share.
     *
     * @param limits those that the JVM has options for
     * @param release the jar of another release, or a launcher; null for this build
     */
    List<String> command(ProcessLimits limits, @Nullable Path release) {
        if (this == ETCD) {
            return List.of(
                    (release == null || release.toString().endsWith(".jar") ? Binaries.etcd() : release).toString());
        }
        if (release != null && !release.toString().endsWith(".jar")) {
            return List.of(release.toString(), "server", "--backend", backend());
        }
        List<String> command = new ArrayList<>(
                release == null
                        ? GarboardCommand.withLimits(limits)
                        : GarboardCommand.ofJar(release, limits.jvmOptions()));
        command.addAll(this == PROXY ? List.of("proxy") : List.of("server", "--backend", backend()));
        return List.copyOf(command);
    }

    private String backend() {
        return this == GARBOARD_SQLITE ? "sqlite" : "lmdb";
    }
}
