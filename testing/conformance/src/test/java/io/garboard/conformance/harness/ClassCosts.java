package io.garboard.conformance.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Appends each test class's seconds, CPU seconds, JVM starts and name to the file of {@code -Dcosts}. Needs {@code /proc}. */
public final class ClassCosts implements BeforeAllCallback, AfterAllCallback {

    /** Counts command lines: one that a script runs several times counts once. */
    static final LongAdder JVM_STARTS = new LongAdder();

    private static final int TICKS_PER_SECOND = 100;

    private long startNanos;
    private long startTicks;

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        if (isMeasured(context)) {
            JVM_STARTS.reset();
            startNanos = System.nanoTime();
            startTicks = ticks();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        if (isMeasured(context)) {
            String line = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos) + " "
                    + (ticks() - startTicks) / TICKS_PER_SECOND + " " + JVM_STARTS.sum() + " "
                    + context.getRequiredTestClass().getName().replace('.', '/') + "\n";
            Files.writeString(
                    Path.of(System.getProperty("costs")), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
    }

    private static boolean isMeasured(ExtensionContext context) {
        return System.getProperty("costs") != null
                && !context.getRequiredTestClass().isMemberClass();
    }

    /** Of this process, and of its children that have ended. */
    private static long ticks() throws IOException {
        String stat = Files.readString(Path.of("/proc/self/stat"));
        return Stream.of(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1))
                .skip(11)
                .limit(4)
                .mapToLong(Long::parseLong)
                .sum();
    }
}
