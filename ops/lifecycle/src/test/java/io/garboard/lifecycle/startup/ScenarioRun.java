package io.garboard.lifecycle.startup;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Exclusion;
import io.garboard.core.datadir.MemoryBackends;
import io.garboard.core.datadir.Name;
import io.garboard.core.member.state.ClusterSettings;
import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.StagedRestore;
import io.garboard.core.peer.wire.StoredBackups;
import io.garboard.core.wal.FaultDisk;
import io.garboard.core.wal.UnusableDataException;
import io.garboard.core.wal.WalIdentity;
import io.garboard.lifecycle.selfmanaged.Backups;
import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import io.garboard.lifecycle.selfmanaged.Waiting;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/** Starts one member on a scenario's facts, until it opens its data, exits, or has waited for five seconds. */
final class ScenarioRun extends AppenderBase<ILoggingEvent> implements Backups {

    private static final long END_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final ScenarioFacts facts;
    private final DataDir dir = DataDir.of(new FaultDisk(), Path.of("/data"), null);
    private final Thread thread = Thread.currentThread();
    private final List<String> lines = new ArrayList<>();
    private final Deque<String> failures;
    private long nowNanos;

    ScenarioRun(ScenarioFacts facts) {
        this.facts = facts;
        this.failures = new ArrayDeque<>(facts.words("open fails"));
    }

    String transcript() throws IOException {
        for (String file : facts.words("files")) {
            StartPolicyTest.create(dir, file);
        }
        Logger log = (Logger) LoggerFactory.getLogger("io.garboard.lifecycle");
        Level before = log.getLevel();
        log.setLevel(Level.INFO);
        start();
        log.addAppender(this);
        try {
            run();
        } catch (IOException | StorageException e) {
            lines.add((e instanceof Exclusion.ExcludedException ? "exits for good: " : "exits: ") + e.getMessage());
        } finally {
            log.detachAppender(this);
            log.setLevel(before);
        }
        lines.add(("files: " + String.join(" ", files(dir.root()))).strip());
        return String.join("\n", lines) + "\n";
    }

    private void run() throws IOException, StorageException {
        StartFlags flags = facts.flags();
        Lifecycle lifecycle = new Lifecycle(
                dir,
                flags,
                ClusterSettings.bootstrap(List.of()).withForceNew(flags.forceNewCluster()),
                new TestHost(dir, new MemoryBackends().on(dir.disk())),
                new StartEnvironment(() -> nowNanos, () -> Instant.EPOCH, new Random(1), Runnable::run));
        Need need = ((Need.Configure) lifecycle.begin())
                .then()
                .with(
                        flags.goal() == null
                                ? new Mode.Isolated()
                                : new Mode.SelfManaged(facts::goal, () -> {}, () -> false, this, reason -> {}));
        Waiter<?> waiter = null;
        while (true) {
            if (need instanceof Need.Listen listen) {
                waiter = listen.waiter();
                need = listen.then().get();
            } else if (need instanceof Need.AskPeers ask) {
                need = ask.then().with(ask(ask.targets(), waiter));
            } else if (need instanceof Need.Pause pause) {
                if (!pause(pause.nanos(), waiter)) {
                    return;
                }
                need = pause.then().get();
            } else if (need instanceof Need.Open open) {
                try {
                    open(open.plan());
                    return;
                } catch (IOException | StorageException e) {
                    need = open.failed().with(e);
                    if (need instanceof Need.End) {
                        throw e;
                    }
                }
            } else {
                throw new AssertionError(need);
            }
        }
    }

    private Survey ask(List<List<String>> targets, Waiter<?> waiter) {
        once("asks " + targets.stream().map(urls -> urls.get(0)).toList() + " as "
                + waiter.status().getState());
        facts.words("calls").forEach(name -> waiter.contacted(List.of("https://" + name)));
        return facts.survey(targets, waiter.status());
    }

    /** Returns false if the scenario's time is up. */
    private boolean pause(long nanos, Waiter<?> waiter) {
        nowNanos += nanos;
        if (nowNanos >= END_NANOS) {
            ManagedStatus own = waiter.status();
            lines.add("still waits as " + own.getState() + (own.getCandidateId() == 0 ? "" : ", and may be added")
                    + (own.getRestoreId().isEmpty() ? "" : ", prepared for the restore"));
        }
        return nowNanos < END_NANOS;
    }

    private void open(Startup.Plan plan) throws IOException, StorageException {
        ClusterSettings settings = plan.settings();
        lines.add("opens after " + TimeUnit.NANOSECONDS.toMillis(nowNanos) + " ms"
                + (plan.identity() == null
                        ? ", to bootstrap or join as the flags say"
                        : plan.identity().equals(StartPolicyTest.IDENTITY) ? ", under its id" : ", under a new id")
                + (settings.forceNew() ? ", forcing a new cluster" : "")
                + (settings.initialMembers().isEmpty() ? "" : ", to bootstrap")
                + (settings.remotes().isEmpty() ? "" : ", to join"));
        String failure = failures.poll();
        if (failure != null) {
            lines.add("fails: " + failure);
            switch (failure) {
                case "corrupt-backend" -> throw StorageException.damage(failure);
                case "unusable-data" -> throw new UnusableDataException(failure);
                default -> throw new IOException(failure);
            }
        }
    }

    private List<String> files(Path directory) throws IOException {
        List<String> found = new ArrayList<>();
        for (String name : dir.disk().list(directory).stream().sorted().toList()) {
            Path file = directory.resolve(name);
            List<String> below = files(file);
            String relative = dir.path(Name.MEMBER).relativize(file).toString();
            found.addAll(below.isEmpty() ? List.of(relative.replaceAll("[-0-9a-f]{16,}\\.wal$", "SEGMENT")) : below);
        }
        return found;
    }

    /** A member that waits repeats itself twice a second. */
    private void once(String line) {
        if (!lines.contains(line)) {
            lines.add(line);
        }
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (Thread.currentThread().equals(thread)) {
            lines.add(event.getLevel() + " " + event.getFormattedMessage());
        }
    }

    @Override
    public Listing list(ClusterGoal.Restore setting) {
        once("lists the backup store");
        return facts.listing();
    }

    @Override
    public StagedRestore stage(ClusterGoal.Restore setting, String backend) throws IOException {
        read("stages the restore");
        return StagedRestore.getDefaultInstance();
    }

    @Override
    public void restore(ClusterGoal.Restore setting, String backend, WalIdentity id, ClusterMember first, Reset reset)
            throws IOException {
        read("restores");
        reset.run();
    }

    private void read(String purpose) throws IOException {
        lines.add(purpose);
        if (facts.words("store").contains("downloads-fail")) {
            throw new IOException("the download failed");
        }
    }

    @Override
    public void checkKeys(StagedRestore staged) {
        lines.add("checks its keys");
    }

    @Override
    public String lastSaved() {
        return null;
    }

    @Override
    public StoredBackups newestInOwnLineage(long ownRevision) {
        throw new AssertionError("only a running member asks");
    }

    @Override
    public void recordRejection(ClusterGoal.Restore setting) {
        throw new AssertionError("only a running member records it in the store");
    }

    @Override
    public Waiting superseded() {
        throw new AssertionError("only a running member asks");
    }
}
