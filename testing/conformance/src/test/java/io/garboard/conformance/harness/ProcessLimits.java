package io.garboard.conformance.harness;

import java.util.ArrayList;
import java.util.List;

/**
 * The most that a server's process may take.
 *
 * @param heapMiB of its JVM; etcd has none
 * @param directMiB of direct buffers, which lie outside the heap
 * @param openFiles connections among them; 0 for as many as this process may have
 */
public record ProcessLimits(int heapMiB, int directMiB, int openFiles) {

    /** As much again in direct buffers, which is the JVM's own default. */
    static ProcessLimits ofHeap(int heapMiB) {
        return new ProcessLimits(heapMiB, heapMiB, 0);
    }

    List<String> jvmOptions() {
        return List.of("-Xmx" + heapMiB + "m", "-XX:MaxDirectMemorySize=" + directMiB + "m");
    }

    /** The same process with as many open files: the shell becomes it. */
    List<String> applyTo(List<String> command) {
        if (openFiles == 0) {
            return command;
        }
        List<String> limited = new ArrayList<>(List.of("sh", "-c", "ulimit -n " + openFiles + " && exec \"$@\"", "sh"));
        limited.addAll(command);
        return limited;
    }
}
