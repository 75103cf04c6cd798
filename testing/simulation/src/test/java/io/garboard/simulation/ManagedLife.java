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
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.wal.WalOptions;
import io.garboard.lifecycle.selfmanaged.Reconciler;
import io.garboard.lifecycle.selfmanaged.Waiting;
import io.garboard.lifecycle.startup.Lifecycle;
import io.garboard.lifecycle.startup.Mode;
import io.garboard.lifecycle.startup.Need;
import io.garboard.lifecycle.startup.StartEnvironment;
import io.garboard.lifecycle.startup.Startup;
import io.garboard.lifecycle.startup.Waiter;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;

/** One process of a member. It meets the needs of its {@link Lifecycle} with simulated means. */
abstract class ManagedLife implements SimulatedThreads.Planner {

    static final WalOptions WAL_OPTIONS = new WalOptions(4096, 4096, 4 << 10, true);

    private static final long MILLI = 1_000_000;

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
    Lifecycle lifecycle;

    /** What answers on the peer port while the member does not run. */
    Waiter<?> waiter;

    private final ManagedWorld simulation;
    private NodeDriver node;
    boolean ended;
    boolean isRunning;
    private boolean imports;
    private boolean mayServe;
    private boolean loopsPlanned;
    String exitReason;

    ManagedLife(ManagedWorld simulation, ManagedMachine machine) {
        this.simulation = simulation;
        this.machine = machine;
        this.network = new ManagedNetwork(simulation, this);
    }

    void begin() {
        run("start", () -> {
            lifecycle = boot();
            advance(lifecycle::begin);
        });
    }

    abstract Lifecycle boot();

    /** @param imported whether this process has imported etcd's data, or joined an import */
    abstract Mode mode(boolean imported) throws IOException;

    /** Calls {@link #startMember}, and returns the member's identity. */
    abstract WalIdentity open(Startup.Plan plan, MemberStorage storage) throws IOException, StorageException;

    /** The member runs, and does not serve yet. */
    abstract void started(Startup.Plan plan) throws IOException;

    /** The lifecycle lets the member serve. */
    void released() {}

    /** Whether a fault of this run explains it. */
    abstract boolean isExplained(Throwable failure);

    /** A member of another cluster has called. */
    void turnedAway() {}

    /** The member has learned that it must leave its cluster. */
    void removed(String reason) {
        Reconciler.recordRemoval(machine.dir);
        exitReason = reason;
    }

    /** Lets the lifecycle go on, and meets its next need. */
    private void advance(Need.Next next) throws IOException {
        Need need;
        try {
            need = next.get();
        } catch (IOException | RuntimeException e) {
            // The server retries after any failure. Here, one that no fault explains is a bug.
            if (reconciler() == null || ended || e.getCause() instanceof SimulatedCrash || !isExplained(e)) {
                throw e;
            }
            simulation.count("retries of a running member");
            need = lifecycle.retry(e);
        }
        simulation.note(machine, waiting());
        meet(need);
    }

    private void meet(Need need) throws IOException {
        if (need instanceof Need.Probes probes) {
            imports = true;
            advance(probes.then());
        } else if (need instanceof Need.Configure configure) {
            waiter = null;
            advance(() -> configure.then().with(mode(imports)));
        } else if (need instanceof Need.Listen listen) {
            waiter = listen.waiter();
            advance(listen.then());
        } else if (need instanceof Need.AskPeers ask) {
            network.survey(
                    ask.targets(),
                    ask.anyMode(),
                    survey -> advance(() -> isRunning ? ask.then().with(survey) : step(ask, survey)));
        } else if (need instanceof Need.Pause pause) {
            plan(pause.nanos(), "pause", () -> advance(pause.then()));
        } else if (need instanceof Need.Open open) {
            open(open);
        } else if (need instanceof Need.Restart restart) {
            exitReason = restart.reason();
        } else if (need instanceof Need.Serve serve) {
            mayServe = true;
            machine.hasServed |= reconciler() != null;
            released();
            advance(serve.then());
        }
    }

    /** A step of a member that waits, in which it may crash. */
    private Need step(Need.AskPeers ask, Survey survey) throws IOException {
        simulation.beforeStep(machine);
        Need next = ask.then().with(survey);
        machine.noticeReplacement();
        if (next instanceof Need.Pause) {
            machine.disk.cancelCrash();
        }
        return next;
    }

    private void open(Need.Open open) throws IOException {
        WalIdentity identity;
        try {
            identity = open(open.plan(), lifecycle.open(open.plan()));
        } catch (IOException | StorageException e) {
            Need next = open.failed().with(e);
            if (next instanceof Need.End) {
                throw e instanceof IOException io ? io : new IOException(e.getMessage(), e);
            }
            meet(next);
            return;
        }
        Need next = open.then().with(member.membership(), member.mayHaveLostDisk());
        machine.identity = identity;
        started(open.plan());
        isRunning = true;
        tickLoops();
        meet(next);
    }

    void startMember(MemberConfig config, MemberStorage storage) throws IOException, StorageException {
        member = RaftMember.start(
                config, environment(), storage, AutoCompaction.off(), MemberObservers.NONE, (reason, cause) -> {
                    throw new Exit(reason, cause);
                });
    }

    StartEnvironment startEnvironment() {
        return new StartEnvironment(
                simulation.schedule::nowNanos, this::now, new RandomAdapter(machine.random.split()), Runnable::run);
    }

    Instant now() {
        return simulation.now();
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
                () -> now().toEpochMilli(),
                network,
                this::removed,
                CommandFormat.CURRENT);
    }

    /** Null unless a self-managed member runs. */
    Reconciler reconciler() {
        return lifecycle == null ? null : lifecycle.reconciler();
    }

    /** What its peer port answers; null while that is closed. */
    ManagedStatus status() {
        return reconciler() != null ? reconciler().status() : member == null && waiter != null ? waiter.status() : null;
    }

    Waiting waiting() {
        return lifecycle == null ? null : lifecycle.waiting();
    }

    List<String> joinRequest() {
        return member == null && waiter != null ? waiter.joinRequest() : List.of();
    }

    boolean serves() {
        return mayServe;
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
        try {
            if (lifecycle != null) {
                lifecycle.unlockEtcd();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Takes a finished survey. */
    interface Surveyed {
        void accept(Survey survey) throws IOException;
    }
}
