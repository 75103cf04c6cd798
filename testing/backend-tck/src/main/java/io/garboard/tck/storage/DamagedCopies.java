package io.garboard.tck.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;

/** Copies of a closed storage's files, each corrupted in a different way, and all read by one child process. */
final class DamagedCopies {

    interface Damage {
        void apply(DamagedFile file) throws Exception;
    }

    private final Path original;
    private final Path parent;
    private final String digest;
    private final List<String> names = new ArrayList<>();

    DamagedCopies(Path original, Path parent, String digest) {
        this.original = original;
        this.parent = parent;
        this.digest = digest;
    }

    void add(String name, BackendUnderTest.FileChoice target, Damage damage) throws Exception {
        Path copy = parent.resolve(name);
        try (Stream<Path> files = Files.walk(original)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                Files.copy(file, copy.resolve(original.relativize(file)));
            }
        }
        damage.apply(new DamagedFile(target.in(copy)));
        names.add(name);
    }

    /** Asserts that the outcome of reading each copy matches {@code pattern}, and that the child exits with 0. */
    void assertOutcomes(BackendUnderTest backend, Path temporary, String pattern)
            throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>(names);
        arguments.add(0, digest);
        try (ChildProcess child =
                ChildProcess.start(backend, "read", parent, temporary, arguments.toArray(String[]::new))) {
            for (String name : names) {
                String line = child.nextLine();
                if (line == null) {
                    throw child.failure("it crashed while reading '" + name + "' with exit value " + child.awaitExit());
                }
                Assertions.assertThat(line).matches(name + " (" + pattern + ")");
            }
            Assertions.assertThat(child.awaitExit()).as("exit value").isZero();
        }
    }
}
