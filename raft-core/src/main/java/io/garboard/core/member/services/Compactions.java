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
 * Proposes a compaction once the member that writes the backups has saved the revisions that it removes. The wait ends before
 * the caller's deadline: a gap in the backups is better than a full quota. Thread-safe.
 */
public final class Compactions {

    /** For a writer that is slow to read its changes. */
    private static final long WAIT_MILLIS_MAX = 30_000;

    /** Of the caller's time, left for the compaction itself. */
    private static final long RESERVE_MILLIS = 2_000;

    /** Of that time, for a store that may be down. */
    private static final long STORE_MILLIS = 1_000;

    private static final long POLL_MILLIS = 20;

    private final Proposals proposals;
    private final MemberState state;
    private final PeerNetwork network;
    private final Scheduler scheduler;
    private final long self;

    /** Null without backups. */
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
        // This waits for a leader, and so for a writer. It also tells a future revision from one that this member
        // lacks.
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

    /** Runs {@code next} once, when the writer has responded or all have. */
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
                public void answer(PeerResponse response) {
                    responded.accept(response.getSaveChanges().getWriter());
                }

                @Override
                public void fail(PeerFailure failure) {
                    responded.accept(false);
                }
            });
        }
    }

    /** Has this member save the changes up to a revision, and then tells whether it writes the backups. */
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
