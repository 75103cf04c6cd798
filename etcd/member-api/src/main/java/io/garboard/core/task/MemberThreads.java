package io.garboard.core.task;

/**
 * Gives the parts of a member what they run on. The parts never make a thread themselves, so that a simulation can
 * step a member in one thread, on virtual time.
 *
 * <p>Any thread may ask.
 */
public interface MemberThreads {

    /**
     * A place for tasks that come now and then.
     *
     * @param threads how many tasks may run at once; with 1 they run one after the other in the order they were given
     * @param waitingMax how many may wait; one more is rejected
     */
    Worker worker(String name, int threads, int waitingMax);

    /**
     * A place for work that no request waits for as long as it keeps up, on one thread. Where the system goes by the
     * priorities of Java's threads, it yields to all others, and on a busy machine it takes longer: the part that gives
     * it work bounds how much of it may be left over, by waiting if need be.
     *
     * @param waitingMax as for {@link #worker}
     */
    default Worker background(String name, int waitingMax) {
        return worker(name, 1, waitingMax);
    }

    /** A loop, not started yet. */
    Loop loop(String name, Loop.Body body);

    /** For a loop that keeps its own queue on a {@link #background} worker. Other workers and loops have a detector already. */
    default StallDetector stallDetector(String name) {
        return new StallDetector(name);
    }

    /** Starts a poller. Its step blocks, so a simulated member must not need one. */
    default Poller poll(String name, Poller.Step step) {
        return SystemThreads.poller(name, step, false);
    }

    /** As {@link #poll}, with the priority of {@link #background}. */
    default Poller pollInBackground(String name, Poller.Step step) {
        return SystemThreads.poller(name, step, true);
    }

    /** Real threads, daemons all of them, and the real clock. */
    static MemberThreads system() {
        return new SystemThreads();
    }
}
