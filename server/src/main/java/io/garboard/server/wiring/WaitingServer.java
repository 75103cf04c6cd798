package io.garboard.server.wiring;

import io.garboard.console.BlockingCallback;
import io.garboard.console.ConsoleService;
import io.garboard.console.overview.Overviews;
import io.garboard.console.wire.OverviewRequest;
import io.garboard.console.wire.OverviewResponse;
import io.garboard.core.service.Caller;
import io.garboard.core.service.RequestContext;
import io.garboard.core.wal.WalIdentity;
import io.garboard.health.ProblemList;
import io.garboard.lifecycle.startup.Need;
import io.garboard.lifecycle.startup.Waiter;
import io.garboard.proxy.StartTimeoutExtension;
import io.garboard.proxy.StartupProbes;
import io.garboard.proxy.WaitingListeners;
import io.garboard.proxy.metrics.MetricsScrape;
import io.garboard.proxy.peer.PeerSurveys;
import io.garboard.proxy.peer.WaitingPeerListener;
import io.garboard.server.config.ProxyFlags;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stands in for a member whose start takes long: it responds to probes, the other members, {@code garboard status} and
 * the console. Each listener is closed when the member needs its port. Thread-safe.
 */
final class WaitingServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WaitingServer.class);
    private static final int UPDATES_PER_RETRY = 30;
    private static final WalIdentity NO_MEMBER = new WalIdentity(1, 1);
    private static final Caller ANONYMOUS = new Caller("", "", Set.of());

    private final ProxyFlags flags;
    private final ProblemList problems;
    private volatile @Nullable ConsoleService console;
    private @Nullable WaitingListeners listeners;
    private boolean closed;
    private long failures;
    private int updatesUntilRetry;

    WaitingServer(ProxyFlags flags, ProblemList problems) {
        this.flags = flags;
        this.problems = problems;
    }

    /** Runs {@code work}, and any wait for peers that it begins, while serving the kubelet's probes and extending systemd's start timeout. */
    @SuppressWarnings("try") // the body does not use the resources
    Need runWithProbes(Supplier<String> readiness, @Nullable MetricsScrape metrics, Need.Next work) throws IOException {
        try (StartTimeoutExtension systemd = new StartTimeoutExtension(System.getenv("NOTIFY_SOCKET"));
                StartupProbes probes = new StartupProbes(flags.api(), readiness, metrics)) {
            Need need = work.get();
            return need instanceof Need.Listen listen ? await(listen) : need;
        }
    }

    /** Polls the other members, and responds to their status requests, until the lifecycle needs something else. */
    private Need await(Need.Listen listen) throws IOException {
        Waiter<?> waiter = listen.waiter();
        try (WaitingPeerListener listener =
                        new WaitingPeerListener(flags.peers(NO_MEMBER), waiter::status, waiter::contacted);
                PeerSurveys surveys = new PeerSurveys(flags.peerTls())) {
            Need need = listen.then().get();
            while (need instanceof Need.AskPeers ask) {
                need = ask.then()
                        .with(
                                ask.anyMode()
                                        ? surveys.askAnyMode(ask.targets())
                                        : surveys.ask(ask.targets(), 0, waiter.joinRequest()));
                if (need instanceof Need.Pause pause) {
                    TimeUnit.NANOSECONDS.sleep(pause.nanos());
                    listener.reloadTls();
                    need = pause.then().get();
                }
            }
            return need;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the other members");
        }
    }

    /** From now on, passes status requests to the member's console, which can query peers and check credentials. */
    void useConsole(ConsoleService started) {
        console = started;
    }

    synchronized void update() {
        if (listeners != null) {
            listeners.reloadTls();
        } else if (!closed && !problems.outages().isEmpty() && updatesUntilRetry-- <= 0) {
            try {
                listeners = new WaitingListeners(flags.api(), this::overview);
            } catch (IOException | RuntimeException e) {
                updatesUntilRetry = UPDATES_PER_RETRY;
                if (failures++ == 0) {
                    LOG.warn("garboard status cannot reach this member while it waits: {}", e.getMessage());
                }
            }
        }
    }

    private CompletableFuture<OverviewResponse> overview() {
        ConsoleService started = console;
        if (started == null) {
            return CompletableFuture.completedFuture(Overviews.partial(problems.memberName(), problems.findings()));
        }
        BlockingCallback<OverviewResponse> response = new BlockingCallback<>();
        started.overview(
                new RequestContext(0, ANONYMOUS, Long.MAX_VALUE), OverviewRequest.getDefaultInstance(), response);
        return response.future()
                .thenApply(Overviews::waiting)
                .exceptionally(refused -> Overviews.partial(problems.memberName(), problems.outages()));
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (listeners != null) {
            listeners.close();
            listeners = null;
        }
    }
}
