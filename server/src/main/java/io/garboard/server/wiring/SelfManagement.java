package io.garboard.server.wiring;

import io.garboard.config.ErrorText;
import io.garboard.core.member.state.RemovalListener;
import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.task.ProcessThreads;
import io.garboard.health.Problem;
import io.garboard.health.ProblemCode;
import io.garboard.lifecycle.restore.StoreBackups;
import io.garboard.lifecycle.selfmanaged.Action;
import io.garboard.lifecycle.selfmanaged.Reconciler;
import io.garboard.lifecycle.selfmanaged.Waiting;
import io.garboard.lifecycle.startup.ManagedStartup;
import io.garboard.lifecycle.startup.Startup;
import io.garboard.proxy.metrics.MetricsRegistry;
import io.garboard.proxy.peer.PeerSurveys;
import io.garboard.server.config.Departure;
import io.garboard.server.config.SelfManagedFlags;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.StartException;
import io.garboard.server.wiring.MemberStarter.Started;
import io.garboard.spi.storage.StorageException;
import io.micrometer.core.instrument.Gauge;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Provides a self-managed member's {@link ManagedStartup} and {@link Reconciler} with networking and a thread. */
final class SelfManagement implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SelfManagement.class);

    /** The timeout for leaving the cluster. The Helm chart gives a Pod three minutes to stop. */
    private static final long LEAVE_SECONDS = 150;

    private final MemberStarter starter;
    private final ServerConfig config;
    private final SelfManagedFlags flags;
    private final StoreBackups backups;
    private final ManagedStartup startup;
    private final Departure departure;
    private final CountDownLatch ended = new CountDownLatch(1);
    private final RemovalListener restart;
    private final AtomicBoolean restarting = new AtomicBoolean();
    private final CountDownLatch serving = new CountDownLatch(1);
    private final CountDownLatch closed = new CountDownLatch(1);
    private @Nullable PeerSurveys surveys;
    private volatile @Nullable Reconciler reconciler;

    /** @param restart ends the process so that its supervisor starts it again */
    SelfManagement(MemberStarter starter, SelfManagedFlags flags, BackupWiring backup, RemovalListener restart)
            throws StartException {
        this.starter = starter;
        this.config = starter.config();
        this.flags = flags;
        this.restart = restart;
        this.departure = new Departure(flags);
        ServerHost host = starter.host();
        this.backups =
                new StoreBackups(starter.data().dir(), backup.store(), backup.changesEvery(), host, host.environment());
        try {
            this.startup = new ManagedStartup(host.startup(), departure, backups, host.environment());
        } catch (IOException e) {
            throw new StartException(ErrorText.of(e), e);
        }
        host.health().add(this::check);
    }

    /** Blocks until the member may start, and returns its startup plan. Serves probes and peers meanwhile. */
    Startup.Plan awaitPlan() throws IOException, InterruptedException {
        Startup.Plan plan = startup.next(null);
        if (plan != null) {
            return plan;
        }
        starter.warmUp().await();
        config.proxy().generateCertificates();
        MetricsRegistry metrics = new MetricsRegistry();
        register(metrics);
        starter.copies().register(metrics);
        starter.host().health().register(metrics);
        WaitingServer server = starter.host().health().waitingServer();
        return server.runWithProbes(this::readiness, metrics, () -> server.await(startup));
    }

    /** Returns the client that queries the other members. Created lazily, since a single member never needs it. */
    private PeerSurveys surveys() throws IOException {
        if (surveys == null) {
            surveys = new PeerSurveys(config.proxy().peerTls());
        }
        return surveys;
    }

    Started supervise(Started started) throws IOException {
        Reconciler running;
        try {
            backups.onMemberStarted(
                    BackupWiring.saved(started.member(), starter.data()),
                    started.member().header().getRevision());
            departure.running();
            running = startup.started(started.member().membership(), this::restart);
        } catch (IOException e) {
            try {
                started.member().close();
            } catch (StorageException close) {
                e.addSuppressed(close);
            }
            throw e;
        }
        reconciler = running;
        register(started.metrics());
        ProcessThreads.start("garboard-self-managed", () -> reconcile(running));
        return started;
    }

    private void reconcile(Reconciler running) {
        try {
            do {
                tick(running);
            } while (!closed.await(Reconciler.TICK_MILLIS, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            if (surveys != null) {
                surveys.close();
            }
        }
    }

    private void tick(Reconciler running) throws InterruptedException {
        try {
            running.expectLeavers(departure.isExpected());
            List<List<String>> targets = running.targets();
            if (running.mayServe()) {
                serving.countDown();
            }
            if (targets != null) {
                Survey survey = targets.isEmpty()
                        ? Survey.NONE
                        : surveys().ask(targets, running.status().getClusterId(), List.of());
                if (closed.getCount() > 0) {
                    running.step(survey);
                }
            }
        } catch (IOException | RuntimeException e) {
            LOG.error("self-management failed, and will try again", e);
        }
    }

    boolean mayBackUp() {
        Reconciler running = reconciler;
        return running != null && running.mayBackUp();
    }

    void awaitServing() throws InterruptedException {
        serving.await();
    }

    /** If {@code --leave-file} tells the member to leave its cluster, blocks until it has left or that times out. */
    void leave() throws InterruptedException {
        if (departure.begin() && restarting.compareAndSet(false, true)) {
            LOG.info("leaving the cluster before stopping");
            if (!ended.await(LEAVE_SECONDS, TimeUnit.SECONDS)) {
                LOG.error("stopping without having left. If the cluster now lacks its quorum, start this member again");
            }
        }
    }

    @Nullable
    ManagedStatus status() {
        Reconciler running = reconciler;
        return running == null ? null : running.status();
    }

    private @Nullable Waiting waiting() {
        Reconciler running = reconciler;
        return running == null ? startup.waiting() : running.waiting();
    }

    private @Nullable Waiting ignoredSetting() {
        if (flags.hasEmptySetting()) {
            return new Waiting(Waiting.Reason.CONFIGURATION, "its values are empty").then(Action.CORRECT_SETTING);
        }
        Reconciler running = reconciler;
        return running == null ? null : running.ignoredSetting();
    }

    /** Returns why self-management considers the member not ready, or an empty string if it is ready. */
    String readiness() {
        Waiting waiting = waiting();
        if (waiting != null) {
            return waiting.text();
        }
        return serving.getCount() > 0 ? "starting" : "";
    }

    private void check(Consumer<Problem> found) {
        Waiting waiting = waiting();
        if (waiting != null) {
            found.accept(waiting.problem());
        }
        Waiting ignored = ignoredSetting();
        if (ignored != null) {
            found.accept(ignored.ignoredSetting());
        }
        Optional.ofNullable(reconciler)
                .ifPresent(running -> running.spentSettings().forEach(found));
        String error = departure.clusterFileError();
        if (!error.isEmpty()) {
            found.accept(ProblemCode.CLUSTER_FILE_INVALID.of("The cluster file is invalid: " + error));
        }
    }

    private void register(MetricsRegistry metrics) {
        Gauge.builder("garboard_self_managed_leave_file_members", departure::announcedSize)
                .description("Members that --leave-file names; 0 without a valid file.")
                .register(metrics.meters());
        Gauge.builder("garboard_self_managed_setting_ignored", () -> ignoredSetting() == null ? 0 : 1)
                .description("1 while a restore or continue-from setting has no effect; the log says why.")
                .register(metrics.meters());
        for (Waiting.Reason reason : Waiting.Reason.values()) {
            Gauge.builder("garboard_self_managed_waiting", () -> {
                        Waiting waiting = waiting();
                        return waiting != null && waiting.reason() == reason ? 1 : 0;
                    })
                    .tag("reason", reason.label())
                    .description(
                            "1 while a self-managed member is not ready for this reason; /readyz has the next step.")
                    .register(metrics.meters());
        }
    }

    void removed(String reason) {
        try {
            Reconciler.recordRemoval(starter.data().dir());
        } catch (IOException e) {
            LOG.warn("cannot record the removal, so the next start learns of it again: {}", e.toString());
        }
        restart("the member is no longer part of its cluster, and will ask to rejoin");
    }

    private void restart(String reason) {
        ended.countDown();
        if (restarting.compareAndSet(false, true)) {
            restart.removed(reason);
        }
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
