package io.garboard.simulation;

import io.garboard.core.compaction.AutoCompaction;
import io.garboard.core.member.RaftMember;
import io.garboard.core.member.bootstrap.MemberStorage;
import io.garboard.core.member.state.MemberConfig;
import io.garboard.core.member.state.MemberEnvironment;
import io.garboard.core.member.state.MemberObservers;
import io.garboard.core.membership.CommandFormat;
import io.garboard.core.node.FixedWalStarter;
import io.garboard.core.node.NodeDriver;
import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.wal.WalOptions;
import io.garboard.lifecycle.selfmanaged.Reconciler;
import io.garboard.lifecycle.selfmanaged.Waiting;
import io.garboard.lifecycle.startup.StartEnvironment;
import io.garboard.lifecycle.startup.Waiter;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;

/** One process of a member, wired as the server wires it. */
abstract class ManagedLife implements SimulatedThreads.Planner {

    static final WalOptions WAL_OPTIONS = new WalOptions(4096, 4096, 4 << 10, true);

    private static final long MILLI = 1_000_000;
    private static final long TICK = Reconciler.TICK_MILLIS * MILLI;
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    interface Task {
        void run() throws IOException;
    }

    static final class Exit extends Error {
        private static final long serialVersionUID = 1L;

        Exit(String reason, Throwable cause) {
            super(reason, cause, false, false);
        }
    }

    final ManagedMachine machine;
    final ManagedNetwork network;
    RaftMember member;
    Reconciler reconciler;

    /** What answers on the peer port while the member does not run. */
    Waiter<?> waiter;

    private final ManagedWorld simulation;
    private NodeDriver node;
    boolean ended;
    boolean isRunning;
    private boolean loopsPlanned;
    String exitReason;

    ManagedLife(ManagedWorld simulation, ManagedMachine machine) {
        this.simulation = simulation;
        this.machine = machine;
        this.network = new ManagedNetwork(simulation, this);
    }

    void begin() {
        run("start", this::boot);
    }

    abstract void boot() throws IOException;

    /** Whether a fault of this run explains it. */
    abstract boolean isExplained(Throwable failure);

    /** A member of another cluster has called. */
    void turnedAway() {}

    /** The member has learned that it must leave its cluster. */
    void removed(String reason) throws IOException {
        Reconciler.recordRemoval(machine.dir);
        exitReason = reason;
    }

    /** Takes what a waiter has returned. */
    interface Then<T> {
        void accept(T result) throws IOException;
    }

    /** As the server's waiting loop. */
    <T> void await(Waiter<T> awaited, Then<T> then) throws IOException {
        waiter = awaited;
        proceed(awaited, awaited.next(null), then);
    }

    private <T> void proceed(Waiter<T> awaited, T result, Then<T> then) throws IOException {
        if (result != null) {
            then.accept(result);
            return;
        }
        plan(
                TICK,
                "wait",
                () -> network.survey(awaited.targets(), survey -> {
                    simulation.beforeStep(machine);
                    T next = awaited.next(survey);
                    machine.noticeReplacement();
                    simulation.note(machine, awaited.waiting());
                    if (next == null) {
                        machine.disk.cancelCrash();
                    }
                    proceed(awaited, next, then);
                }));
    }

    void startMember(MemberConfig config, MemberStorage storage) throws IOException, StorageException {
        member = RaftMember.start(
                config, environment(), storage, AutoCompaction.off(), MemberObservers.NONE, (reason, cause) -> {
                    throw new Exit(reason, cause);
                });
    }

    /** @param running null unless the member is self-managed */
    void runMember(Reconciler running) throws IOException {
        reconciler = running;
        isRunning = true;
        tickLoops();
        if (running != null) {
            reconcile();
        }
    }

    StartEnvironment startEnvironment() {
        return new StartEnvironment(
                simulation.schedule::nowNanos, this::now, new RandomAdapter(machine.random.split()), Runnable::run);
    }

    Instant now() {
        return START.plusNanos(simulation.schedule.nowNanos());
    }

    private MemberEnvironment environment() {
        return new MemberEnvironment(
                new SimulatedThreads(this),
                simulation.schedule::nowNanos,
                new RandomAdapter(machine.random.split()),
                machine.disk,
                new FixedWalStarter(
                        options -> WAL_OPTIONS, (config, environment, directory, options, state, founding) -> {
                            node = NodeDriver.open(config, environment, directory, options, state, founding);
                            return node.node();
                        }),
                () -> simulation.schedule.nowNanos() / MILLI,
                network,
                reason -> {
                    try {
                        removed(reason);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                CommandFormat.CURRENT);
    }

    private void reconcile() throws IOException {
        List<List<String>> targets = reconciler.targets();
        machine.hasServed |= reconciler.mayServe();
        simulation.note(machine, reconciler.waiting());
        if (targets == null) {
            plan(TICK, "reconcile", this::reconcile);
            return;
        }
        network.survey(targets, survey -> {
            reconciler.step(survey);
            plan(TICK, "reconcile", this::reconcile);
        });
    }

    /** What its peer port answers; null while that is closed. */
    ManagedStatus status() {
        return reconciler != null ? reconciler.status() : member == null && waiter != null ? waiter.status() : null;
    }

    Waiting waiting() {
        return reconciler != null ? reconciler.waiting() : waiter == null ? null : waiter.waiting();
    }

    List<String> joinRequest() {
        return member == null && waiter != null ? waiter.joinRequest() : List.of();
    }

    boolean serves() {
        return reconciler != null && reconciler.mayServe();
    }

    /** A running member has called. */
    void contacted(List<String> urls) {
        if (waiter != null) {
            waiter.contacted(urls);
        }
    }

    private void tickLoops() throws IOException {
        stepLoops();
        plan(50 * MILLI, "tick", this::tickLoops);
    }

    private void stepLoops() throws IOException {
        node.stepRaft(simulation.schedule.nowNanos());
        node.stepApply();
        machine.disk.takeSpentNanos();
    }

    @Override
    public void soon(String what, Runnable task) {
        if (member == null && what.equals("wal-files")) {
            // A WAL that refuses to open waits for these.
            task.run();
        } else {
            plan(1_000 + machine.random.nextLong(what.equals("wal-fsync") ? 2 * MILLI : 40_000), what, task::run);
        }
    }

    @Override
    public void after(long ownNanos, String what, Runnable task) {
        plan(ownNanos + 1, what, task::run);
    }

    void plan(long delayNanos, String what, Task task) {
        simulation.schedule.at(simulation.schedule.nowNanos() + delayNanos, this, () -> run(what, task));
    }

    void run(String what, Task task) {
        if (ended) {
            return;
        }
        try {
            task.run();
            if (ended) {
                return;
            } else if (exitReason != null) {
                simulation.died(machine, false, "exits: " + exitReason);
            } else if (isRunning && !loopsPlanned && (node.raftHasWork() || node.applyHasWork())) {
                loopsPlanned = true;
                plan(1_000 + machine.random.nextLong(40_000), "loops", () -> {
                    loopsPlanned = false;
                    stepLoops();
                });
            }
        } catch (SimulatedCrash e) {
            simulation.count("crashes in " + (isRunning ? "a running member" : "startup"));
            simulation.died(machine, true, "crashed in " + what);
        } catch (Exit | IOException | RuntimeException e) {
            if (ended) {
                // It has died while this task was blocked.
                return;
            } else if (e.getCause() instanceof SimulatedCrash) {
                // On the thread that loads a restored backend.
                simulation.died(machine, true, "crashed in " + what);
                return;
            } else if (!isExplained(e)) {
                throw new Violation(machine.name + " failed in " + what + ": " + e, e);
            }
            simulation.died(machine, false, "halts: " + e.getMessage());
        }
    }

    void end() {
        ended = true;
        simulation.schedule.drop(this);
    }

    /** Takes a finished survey. */
    interface Surveyed {
        void accept(Survey survey) throws IOException;
    }
}
