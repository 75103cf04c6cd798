package io.garboard.simulation;

import io.garboard.core.apply.ApplyConfig;
import io.garboard.core.auth.PlainPasswords;
import io.garboard.core.compaction.AutoCompaction;
import io.garboard.core.lease.LessorConfig;
import io.garboard.core.member.RaftMember;
import io.garboard.core.member.bootstrap.MemberStorage;
import io.garboard.core.member.state.ClusterSettings;
import io.garboard.core.member.state.MemberConfig;
import io.garboard.core.member.state.MemberEnvironment;
import io.garboard.core.member.state.MemberObservers;
import io.garboard.core.membership.CommandFormat;
import io.garboard.core.node.NodeConfig;
import io.garboard.core.node.NodeDriver;
import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.quota.SpaceConfig;
import io.garboard.core.storage.BufferLimits;
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.wal.WalOptions;
import io.garboard.core.watch.WatchConfig;
import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import io.garboard.lifecycle.selfmanaged.Reconciler;
import io.garboard.lifecycle.selfmanaged.Waiting;
import io.garboard.lifecycle.startup.ManagedStartup;
import io.garboard.lifecycle.startup.StartEnvironment;
import io.garboard.lifecycle.startup.Startup;
import io.garboard.lifecycle.startup.TestHost;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;

/** One process of a self-managed member, wired as the server wires it. */
final class ManagedLife implements SimulatedThreads.Planner {

    static final WalOptions WAL_OPTIONS = new WalOptions(4096, 4096, 4 << 10, true);

    private static final long MILLI = 1_000_000;
    private static final long TICK = Reconciler.TICK_MILLIS * MILLI;

    interface Task {
        void run() throws IOException;
    }

    private static final class Exit extends Error {
        private static final long serialVersionUID = 1L;

        Exit(String reason, Throwable cause) {
            super(reason, cause, false, false);
        }
    }

    final ManagedMachine machine;
    final ManagedNetwork network;
    RaftMember member;
    Reconciler reconciler;

    private final ManagedSimulation simulation;

    private final Supplier<ClusterGoal> goals;
    private Startup local;
    private ManagedStartup startup;
    private NodeDriver node;
    private boolean ended;
    private boolean loopsPlanned;
    private String exitReason;

    ManagedLife(ManagedSimulation simulation, ManagedMachine machine) {
        this.simulation = simulation;
        this.machine = machine;
        this.network = new ManagedNetwork(simulation, this);

        ClusterGoal flags = machine.goal;
        this.goals = simulation.followsFile ? () -> machine.goal : () -> flags;
    }

    void begin() {
        run("start", () -> {
            local = new TestHost(machine.dir, machine.site)
                    .startup(ClusterSettings.found(List.of()), machine.name, machine.dropsDamagedRows, goals.get());
            local.prepare();
            startup = new ManagedStartup(
                    local,
                    goals,
                    simulation.store.of(machine),
                    new StartEnvironment(
                            simulation.schedule::nowNanos,
                            () -> Instant.EPOCH,
                            new RandomAdapter(machine.random.split()),
                            Runnable::run));
            proceed(startup.next(null));
        });
    }

    private void proceed(Startup.Plan plan) throws IOException {
        if (plan != null && start(plan)) {
            return;
        }
        plan(
                TICK,
                "wait",
                () -> network.survey(startup.targets(), survey -> {
                    simulation.faults.beforeStep(machine);
                    Startup.Plan next = startup.next(survey);
                    machine.noticeReplacement();
                    simulation.note(machine, startup.waiting());
                    if (next == null) {
                        machine.disk.cancelCrash();
                    }
                    proceed(next);
                }));
    }

    private boolean start(Startup.Plan plan) throws IOException {
        WalIdentity identity = plan.identity();
        try {
            MemberStorage storage = local.open(plan);
            if (!plan.settings().founders().isEmpty()) {
                simulation.checks.founded(machine, identity.clusterId());
            }
            member = RaftMember.start(
                    config(identity, plan.settings()),
                    environment(),
                    storage,
                    AutoCompaction.off(),
                    MemberObservers.NONE,
                    (reason, cause) -> {
                        throw new Exit(reason, cause);
                    });
        } catch (IOException | StorageException e) {
            if (!local.recovers(e)) {
                throw new Exit("cannot start: " + e, e);
            }
            Startup.Plan next = startup.next(null);
            return next != null && start(next);
        }
        if (plan.settings().forceNew()) {
            simulation.checks.forced(machine, identity.clusterId());
        }
        reconciler = startup.started(member.membership(), reason -> exitReason = reason);
        machine.identity = identity;
        simulation.checks.started(machine, plan);
        tickLoops();
        reconcile();
        return true;
    }

    private MemberConfig config(WalIdentity identity, ClusterSettings settings) {
        return new MemberConfig(
                machine.name,
                List.of("https://" + machine.name + ":2379"),
                settings,
                machine.dir.wal(),
                true,
                -1,
                1,
                64 << 20,
                Duration.ofMinutes(10),
                NodeConfig.of(identity.clusterId(), identity.memberId())
                        .withTimes(100, 1000)
                        .withRetention(40, 20, 1 << 20),
                LessorConfig.of(1000),
                WatchConfig.DEFAULT,
                new BufferLimits(50, 1L << 20, 2),
                ApplyConfig.DEFAULT,
                SpaceConfig.DEFAULT,
                PlainPasswords.CONFIG);
    }

    private MemberEnvironment environment() {
        return new MemberEnvironment(
                new SimulatedThreads(this),
                simulation.schedule::nowNanos,
                new RandomAdapter(machine.random.split()),
                machine.disk,
                (config, environment, directory, options, state, founding) -> {
                    node = NodeDriver.open(config, environment, directory, WAL_OPTIONS, state, founding);
                    return node.node();
                },
                () -> simulation.schedule.nowNanos() / MILLI,
                network,
                reason -> {
                    try {
                        Reconciler.recordRemoval(machine.dir);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                    exitReason = reason;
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
        return reconciler != null ? reconciler.status() : member == null && startup != null ? startup.status() : null;
    }

    Waiting waiting() {
        return reconciler != null ? reconciler.waiting() : startup == null ? null : startup.waiting();
    }

    List<String> joinRequest() {
        return member == null ? startup.joinRequest() : List.of();
    }

    boolean serves() {
        return reconciler != null && reconciler.mayServe();
    }

    /** A running member has called. */
    void contacted(List<String> urls) {
        if (startup != null) {
            startup.contacted(urls);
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
            if (exitReason != null) {
                simulation.died(machine, false, "exits: " + exitReason);
            } else if (reconciler != null && !loopsPlanned && (node.raftHasWork() || node.applyHasWork())) {
                loopsPlanned = true;
                plan(1_000 + machine.random.nextLong(40_000), "loops", () -> {
                    loopsPlanned = false;
                    stepLoops();
                });
            }
        } catch (SimulatedCrash e) {
            simulation.count("crashes in " + (reconciler == null ? "startup" : "a running member"));
            simulation.died(machine, true, "crashed in " + what);
        } catch (Exit | IOException | RuntimeException e) {
            boolean isDamage = e.getCause() instanceof StorageException cause && cause.isDamage();
            if (!SimulatedDisk.Failure.isIn(e) && !(isDamage && simulation.faults.hasRotted)) {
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
