package io.garboard.core.member.services;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.Command;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.state.MemberState;
import io.garboard.core.member.state.Proposals;
import io.garboard.core.member.state.Scheduler;
import io.garboard.core.node.Node;
import io.garboard.core.peer.PeerCallback;
import io.garboard.core.peer.PeerFailure;
import io.garboard.core.peer.PeerNetwork;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.peer.wire.PeerResponse;
import io.garboard.core.peer.wire.PeerSaveChangesRequest;
import io.garboard.core.service.PendingChanges;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delays a compaction until automatic backups have saved the revisions that it would remove, then proposes it. The wait
 * is limited, because a gap in the backups is better than a full quota. Thread-safe.
 */
public final class Compactions {

    /** The longest that a compaction waits for the backup writer to read the unsaved revisions. */
    private static final long WAIT_MILLIS_MAX = 30_000;

    /** The part of the caller's timeout that is reserved for the compaction itself. */
    private static final long RESERVE_MILLIS = 2_000;

    /** The longest that a compaction waits for the backup store, which may be down. */
    private static final long STORE_MILLIS = 1_000;

    private static final long POLL_MILLIS = 20;

    private final Proposals proposals;
    private final MemberState state;
    private final PeerNetwork network;
    private final Scheduler scheduler;
    private final long self;

    /** The changes that are not backed up yet; null if automatic backups are off. */
    private volatile @Nullable PendingChanges pending;

    Compactions(Proposals proposals, MemberState state, PeerNetwork network, Scheduler scheduler, long self) {
        this.proposals = proposals;
        this.state = state;
        this.network = network;
        this.scheduler = scheduler;
        this.self = self;
    }

    public void waitFor(PendingChanges changes) {
        pending = changes;
    }

    public void propose(
            RequestContext context, CompactionRequest request, ResponseCallback<CompactionResponse> callback) {
        Runnable propose = () -> proposals.propose(
                context, Command.newBuilder().setCompaction(request).build(), callback);
        if (pending == null) {
            propose.run();
            return;
        }
        long timeoutMillis = context.timeoutNanos() / 1_000_000;
        long waitMillis = Math.min(WAIT_MILLIS_MAX, Math.max(timeoutMillis / 2, timeoutMillis - RESERVE_MILLIS));
        // The read index waits until there is a leader, which writes the backups by default. It also brings this member
        // up to date, so that the requested revision can safely be capped at the current one.
        proposals.node().readIndex(new Node.ReadIndexCallback() {
            @Override
            public void readable() {
                long revision = Math.min(request.getRevision(), state.store().currentRevision());
                scheduler.after(0, () -> askAll(revision, Math.max(1, waitMillis), propose));
            }

            @Override
            public void fail(EtcdError error) {
                scheduler.after(0, propose);
            }
        });
    }

    /**
     * Asks all members to back up the changes up to {@code revision}. Runs {@code next} once the member that writes the
     * backups has responded, or all requests have ended.
     */
    private void askAll(long revision, long waitMillis, Runnable next) {
        List<Long> others = state.members().members().stream()
                .map(ClusterMember::id)
                .filter(id -> id != self)
                .toList();
        AtomicInteger missing = new AtomicInteger(others.size() + 1);
        AtomicBoolean done = new AtomicBoolean();
        Consumer<Boolean> responded = isWriter -> {
            if ((missing.decrementAndGet() == 0 || isWriter) && done.compareAndSet(false, true)) {
                next.run();
            }
        };
        save(revision, waitMillis, responded);
        PeerRequest request = PeerRequest.newBuilder()
                .setSaveChanges(PeerSaveChangesRequest.newBuilder().setRevision(revision))
                .build();
        for (long memberId : others) {
            network.call(memberId, request, waitMillis, new PeerCallback() {
                @Override
                public void respond(PeerResponse response) {
                    responded.accept(response.getSaveChanges().getWriter());
                }

                @Override
                public void fail(PeerFailure failure) {
                    responded.accept(false);
                }
            });
        }
    }

    /**
     * If this member writes the backups, waits a limited time for them to reach {@code revision}. Then tells
     * {@code isWriter} whether this member writes the backups.
     */
    public void save(long revision, Consumer<Boolean> isWriter) {
        save(revision, WAIT_MILLIS_MAX, isWriter);
    }

    private void save(long revision, long waitMillis, Consumer<Boolean> isWriter) {
        poll(revision, scheduler.nanoTime() + waitMillis * 1_000_000, 0, isWriter);
    }

    private void poll(long revision, long endNanos, long storeMillis, Consumer<Boolean> isWriter) {
        PendingChanges changes = pending;
        PendingChanges.State now = changes == null ? PendingChanges.State.NOT_WRITER : changes.save(revision);
        boolean awaitsStore = now == PendingChanges.State.AWAITING_STORE;
        if ((awaitsStore || now == PendingChanges.State.READING)
                && storeMillis < STORE_MILLIS
                && scheduler.nanoTime() - endNanos < 0) {
            scheduler.after(
                    POLL_MILLIS,
                    () -> poll(revision, endNanos, storeMillis + (awaitsStore ? POLL_MILLIS : 0), isWriter));
        } else {
            isWriter.accept(now != PendingChanges.State.NOT_WRITER);
        }
    }
}
