package io.garboard.conformance.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** The released commits. Tests open the data of each, but run only the latest, which is built from git history and cached. */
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
    TENTH("c41cca86"),
    ELEVENTH("c2974cc1");

    private final String commit;

    Release(String commit) {
        this.commit = commit;
    }

    public static Release latest() {
        return values()[values().length - 1];
    }

    public String commit() {
        return commit;
    }

    /** Its source tree, built. */
    public Path root() throws IOException, InterruptedException {
        Process build = new ProcessBuilder(
                        Binaries.repositoryRoot().resolve(".ci/build-release").toString(), commit)
                .redirectErrorStream(true)
                .start();
        String output = new String(build.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(build.waitFor()).as(output).isZero();
        return Path.of(output.lines().reduce((_, later) -> later).orElseThrow());
    }

    public Path serverJar() throws IOException, InterruptedException {
        return root().resolve("server/target/garboard/garboard.jar");
    }

    /** Its {@code garboard}, for a command line. */
    public List<String> command() throws IOException, InterruptedException {
        return GarboardCommand.ofJar(serverJar(), List.of());
    }
}
