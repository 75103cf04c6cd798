package io.garboard.core.task;

/**
 * Creates the workers, loops and pollers of a member. Components never create threads themselves, so that a simulation
 * can run a member in one thread, on virtual time. Thread-safe.
 */
public interface MemberThreads {

    /**
     * Creates a pool that runs up to {@code threads} tasks at once, queues up to {@code waitingMax} more, and rejects
     * the rest. With one thread, tasks run in submission order.
     */
    Worker worker(String name, int threads, int waitingMax);

    /**
     * Creates a single-threaded worker for tasks that requests do not normally wait for. Its thread has the lowest
     * priority, so it can fall behind on a busy machine that honors Java's priorities. The caller must bound the
     * backlog, by waiting if necessary.
     *
     * @param waitingMax the queue capacity, beyond which tasks are rejected
     */
    default Worker background(String name, int waitingMax) {
        return background(name, 1, waitingMax);
    }

    /** Like {@link #background(String, int)}, for up to {@code threads} tasks at once. */
    default Worker background(String name, int threads, int waitingMax) {
        return worker(name, threads, waitingMax);
    }

    /** Creates a loop without starting it. */
    Loop loop(String name, Loop.Body body);

    /** Creates a stall detector for a loop that runs on a {@link #background} worker, which has none of its own. */
    default StallDetector stallDetector(String name) {
        return new StallDetector(name);
    }

    /** Starts a poller. Its step blocks, so a simulated member must not need one. */
    default Poller poll(String name, Poller.Step step) {
        return SystemThreads.poller(name, step, false);
    }

    /** Starts a poller that runs at the lowest thread priority. */
    default Poller pollInBackground(String name, Poller.Step step) {
        return SystemThreads.poller(name, step, true);
    }

    /** Returns the production implementation, which uses daemon threads and the system clock. */
    static MemberThreads system() {
        return new SystemThreads();
    }
}
