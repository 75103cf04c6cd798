package io.garboard.conformance.harness;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Every process that tests have started: if this JVM is asked to end, none of them stays. Thread-safe. */
public final class Children {

    private static final Set<Process> ALL = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> ALL.forEach(Process::destroyForcibly), "children-killer"));
    }

    private Children() {}

    /** Has it killed with this JVM. */
    public static void add(Process process) {
        ALL.add(process);
    }

    /** It has ended. */
    public static void remove(Process process) {
        ALL.remove(process);
    }
}
