package io.garboard.conformance.attack;

import java.io.IOException;
import java.util.concurrent.locks.LockSupport;

/** A neighbour that has nothing to do with the server. */
final class BusyCore {

    private BusyCore() {}

    static void run(Victim victim, long untilNanos) throws IOException {
        Process neighbour = new ProcessBuilder("sh", "-c", "while :; do :; done").start();
        try {
            LockSupport.parkNanos(untilNanos - System.nanoTime());
        } finally {
            neighbour.destroyForcibly();
        }
    }
}
