package io.garboard.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;

/** Each deliberate bug fails the test that it names, and that test passes without the bug. */
class MutationTest {

    private static final String CLASS_PATH =
            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path", ""));

    @TempDir
    Path directory;

    @Test
    void everyMutationStillFitsItsSource() throws IOException {
        List<Mutation> mutations = Mutation.all();
        assertThat(mutations).hasSizeGreaterThanOrEqualTo(10);
        for (Mutation mutation : mutations) {
            assertThat(mutation.matches())
                    .as("places in %s that mutation %s is for", mutation.file(), mutation.name())
                    .isEqualTo(1);
            assertThat(JUnitMain.select(mutation.test()).getJavaMethod())
                    .matches(method -> AnnotationSupport.isAnnotated(method, Testable.class), "is a test");
        }
    }

    /** All of them, or those that match {@code -Dmutation=REGEX}. */
    @Tag("mutations")
    @TestFactory
    Stream<DynamicTest> everyMutationIsCaught() throws IOException, InterruptedException {
        String only = System.getProperty("mutation", ".*");
        List<Mutation> mutations = Mutation.all().stream()
                .filter(mutation -> mutation.name().matches(only))
                .toList();
        assertThat(mutations).as("mutations named %s", only).isNotEmpty();

        run(
                "the unmutated control",
                CLASS_PATH,
                mutations.stream().map(Mutation::test).distinct().toList(),
                JUnitMain.PASSED);
        return mutations.stream().map(mutation -> DynamicTest.dynamicTest(mutation.name(), () -> isCaught(mutation)));
    }

    private void isCaught(Mutation mutation) throws IOException, InterruptedException {
        Path folder = Files.createDirectories(directory.resolve(mutation.name()));
        mutation.compileInto(folder, CLASS_PATH);
        String output =
                run(mutation.name(), Mutation.inFront(folder, CLASS_PATH), List.of(mutation.test()), JUnitMain.FAILED);
        System.out.printf("%s: %.160s%n", mutation, output.lines().findFirst().orElseThrow());
    }

    /** Returns the output from the first failure on. */
    private String run(String what, String classPath, List<String> tests, int expectedStatus)
            throws IOException, InterruptedException {
        Path file = directory.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-ea",
                        "-Xmx1g",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        classPath,
                        JUnitMain.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(file.toFile());
        builder.command().addAll(tests);
        Process child = builder.start();
        try {
            assertThat(child.waitFor(10, TimeUnit.MINUTES)).as("%s ends", what).isTrue();
        } finally {
            child.destroyForcibly();
        }
        String output = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        output = output.substring(Math.max(0, output.indexOf(JUnitMain.FAILURE)));
        assertThat(child.exitValue())
                .as("%s, with %s: %.6000s", what, tests, output)
                .isEqualTo(expectedStatus);
        return output;
    }
}
