package io.garboard.simulation;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.discovery.MethodSelector;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs test methods in a JVM of its own. Names are below {@code io.garboard}, as in {@code core.raft.ReplicationTest#figure7}. */
public final class JUnitMain {

    static final int PASSED = 0;
    static final int FAILED = 3;

    /** Precedes each failure in the output. */
    static final String FAILURE = "FAILURE: ";

    /** A test did not run, or its classes did not link. */
    private static final int NO_VERDICT = 2;

    private JUnitMain() {}

    public static void main(String[] names) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        List<MethodSelector> methods = Stream.of(names).map(JUnitMain::select).toList();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(methods)
                                .build(),
                        listener);
        TestExecutionSummary summary = listener.getSummary();
        boolean ran = summary.getContainersFailedCount() == 0
                && summary.getTestsSucceededCount() + summary.getTestsFailedCount() >= names.length;
        for (TestExecutionSummary.Failure failure : summary.getFailures()) {
            System.out.println(FAILURE + failure.getException().toString().replaceAll("\\s+", " "));
            failure.getException().printStackTrace(System.out);
            for (Throwable cause = failure.getException(); cause != null; cause = cause.getCause()) {
                ran &= !(cause instanceof LinkageError);
            }
        }
        System.exit(!ran ? NO_VERDICT : summary.getFailures().isEmpty() ? PASSED : FAILED);
    }

    static MethodSelector select(String name) {
        String[] parts = name.split("#", 2);
        Class<?> type =
                DiscoverySelectors.selectClass("io.garboard." + parts[0]).getJavaClass();
        Method method = Stream.of(type.getDeclaredMethods())
                .filter(each -> each.getName().equals(parts[1]))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no test " + name));
        return DiscoverySelectors.selectMethod(type, method);
    }
}
