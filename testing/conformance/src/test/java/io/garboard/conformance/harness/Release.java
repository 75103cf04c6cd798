package io.garboard.conformance.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The released commits. Each is built from git history when a test first needs it, and cached. */
public enum Release {
    FIRST("5af25c68"),
    SECOND("682fa369"),
    THIRD("e2e8ca05"),
    FOURTH("8bd89a11"),
    FIFTH("c64d92b7"),
    SIXTH("4cf03774"),
    SEVENTH("c9857fa0"),
    EIGHTH("ab54df13"),
    NINTH("368840fe"),
    TENTH("c41cca86");

    private final String commit;

    Release(String commit) {
        this.commit = commit;
    }

    public static Release latest() {
        return values()[values().length - 1];
    }

    /** The gate runs only these, so that its time does not grow with each release. */
    public static Stream<Release> lastTwo() {
        return Stream.of(values()).skip(values().length - 2);
    }

    /** For tests that are tagged {@code slow}. */
    public static Stream<Release> older() {
        return Stream.of(values()).limit(values().length - 2);
    }

    public String commit() {
        return commit;
    }

    /** Its source tree, built. */
    public Path root() throws IOException, InterruptedException {
        return build("");
    }

    /** The same with at least its API jars. Other tests need the latest release's server anyway. */
    public Path apiRoot() throws IOException, InterruptedException {
        return this == latest() ? root() : build("api");
    }

    private Path build(String what) throws IOException, InterruptedException {
        Process build = new ProcessBuilder(
                        Binaries.repositoryRoot().resolve(".ci/build-release").toString(), commit, what)
                .redirectErrorStream(true)
                .start();
        String output = new String(build.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(build.waitFor()).as(output).isZero();
        return Path.of(output.lines().reduce((earlier, later) -> later).orElseThrow());
    }

    public Path serverJar() throws IOException, InterruptedException {
        return root().resolve("server/target/garboard/garboard.jar");
    }
}
