package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Release;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What a released server stored opens whole. With {@code -Drecord=true}, the live tests also write the archives that {@code
 * resources/released/data} lacks. Each has a data directory, its test key, and what that release served from it.
 */
@Tag("conformance")
class ReleasedDataTest {
    @TempDir
    private Path directory;

    record Sample(Release release, ServerKind kind, boolean killed) {
        static Stream<Sample> of(Release release) {
            return Stream.of(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE)
                    .flatMap(kind -> Stream.of(new Sample(release, kind, false), new Sample(release, kind, true)));
        }

        Path archive() {
            return Path.of(
                    "src/test/resources/released/data",
                    release.commit() + (kind == ServerKind.GARBOARD_LMDB ? "-lmdb" : "-sqlite")
                            + (killed ? "-killed" : "-stopped") + ".tar.xz");
        }

        boolean hasUsers() {
            return release != Release.FIRST;
        }
    }

    static Stream<Sample> samples() {
        return Stream.of(Release.values()).flatMap(Sample::of);
    }

    static Stream<Sample> live() {
        return Sample.of(Release.latest());
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("live")
    void aDataDirectoryOpensWhole(Sample sample) throws Exception {
        try (ServerProcess server = prepare(sample)) {
            server.release(sample.release().serverJar());
            server.start();
            Etcdctl etcdctl = new Etcdctl(server.endpoint());
            etcdctl.insist("put", "secrets/first", Secrets.NEEDLE);
            assertThat(etcdctl.insist("user", "add", "root:password").err()).isEmpty();
            try (EtcdClient client = server.connect()) {
                SampleData.write(client);
                Files.write(directory.resolve("expected"), SampleData.describe(client));
            }
            if (sample.killed()) {
                server.kill();
            } else {
                server.stop();
            }
            if (Boolean.getBoolean("record") && !Files.exists(sample.archive())) {
                tar(
                        "-cJf",
                        sample.archive(),
                        "--owner=0",
                        "--group=0",
                        "--numeric-owner",
                        "-C",
                        directory,
                        "kek",
                        "expected",
                        "-C",
                        server.dataDirectory().getParent(),
                        "data");
            }
            server.release(null);
            assertOpensWhole(sample, server);
        }
    }

    @ParameterizedTest
    @MethodSource("samples")
    void aStoredDataDirectoryOpensWhole(Sample sample) throws Exception {
        assertThat(sample.archive())
                .as("record it as CONTRIBUTING.md says under Releasing")
                .exists();
        try (ServerProcess server = prepare(sample)) {
            tar("-xf", sample.archive(), "-C", directory);
            Files.move(directory.resolve("data"), server.dataDirectory());
            assertOpensWhole(sample, server);
        }
    }

    static Stream<Sample> withoutChecksums() {
        return Sample.of(Release.FIRST).filter(Sample::killed);
    }

    /** The outcome must be the same if the kill comes too late. */
    @ParameterizedTest
    @MethodSource("withoutChecksums")
    void aKillWhileChecksumsAreAddedLosesNothing(Sample sample) throws Exception {
        try (ServerProcess server = prepare(sample)) {
            tar("-xf", sample.archive(), "-C", directory);
            Files.move(directory.resolve("data"), server.dataDirectory());
            server.startWithoutWaiting();
            Path copy = server.dataDirectory().resolve("member/snap/engine.converted/ENGINE");
            while (!Files.exists(copy) && !server.log().contains("ready to serve")) {
                assertThat(server.isRunning()).as(server.logTail()).isTrue();
                Thread.sleep(1);
            }
            server.kill();
            assertThat(server.log()).contains("adding row checksums");
            assertOpensWhole(sample, server);
            long starts = server.log()
                    .lines()
                    .filter(line -> line.contains("adding row checksums"))
                    .count();
            server.start();
            assertThat(server.log().lines().filter(line -> line.contains("adding row checksums")))
                    .hasSize((int) starts);
        }
    }

    private ServerProcess prepare(Sample sample) throws Exception {
        EncryptionFiles keys = new EncryptionFiles(directory);
        keys.configure(List.of("secrets/"));
        return ServerProcess.prepare(sample.kind(), keys.flag());
    }

    private void assertOpensWhole(Sample sample, ServerProcess server) throws Exception {
        server.start();
        Etcdctl etcdctl = new Etcdctl(server.endpoint());
        assertThat(etcdctl.insist("get", "secrets/first").out()).contains(Secrets.NEEDLE);
        try (EtcdClient client = server.connect()) {
            assertThat(SampleData.describe(client)).isEqualTo(Files.readAllLines(directory.resolve("expected")));
        }
        assertThat(etcdctl.insist("user", "list").out()).isEqualTo(sample.hasUsers() ? "root\n" : "");
        assertThat(etcdctl.insist("put", "secrets/last", Secrets.NEEDLE).exitCode())
                .isZero();
        server.stop();
        assertThat(Secrets.filesWithNeedle(server.dataDirectory())).isEmpty();
    }

    static void tar(Object... arguments) throws Exception {
        Process tar = new ProcessBuilder(
                        Stream.concat(Stream.of("tar"), Stream.of(arguments).map(String::valueOf))
                                .toList())
                .redirectErrorStream(true)
                .start();
        String output = new String(tar.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(tar.waitFor()).as(output).isZero();
    }
}
