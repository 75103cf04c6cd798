package io.garboard.core.apply;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import io.garboard.core.alarm.AlarmStore;
import io.garboard.core.auth.AuthStore;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.Command;
import io.garboard.core.encryption.EncryptionStore;
import io.garboard.core.error.EtcdError;
import io.garboard.core.lease.Lessor;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.membership.MembershipChanges;
import io.garboard.core.metrics.OperationNames;
import io.garboard.core.metrics.OperationObserver;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.mvcc.ResponseBudget;
import io.garboard.core.mvcc.Result;
import io.garboard.core.mvcc.RevisionBumps;
import io.garboard.core.mvcc.RevisionEvents;
import io.garboard.core.node.Proposal;
import io.garboard.core.node.RestartException;
import io.garboard.core.node.StateMachine;
import io.garboard.core.node.StateMachine.CommittedEntry;
import io.garboard.core.quota.QuotaStore;
import io.garboard.core.raft.EntryType;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.Membership;
import io.garboard.core.snapshot.IncomingSnapshots;
import io.garboard.core.snapshot.PreparedSnapshot;
import io.garboard.core.storage.AppliedPosition;
import io.garboard.core.storage.BackendView;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.VerifiedStorage;
import io.garboard.core.watch.WatchHub;
import io.garboard.etcd.rpc.LeaseGrantResponse;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicated state machine: executes committed commands in order, publishes their changes, and responds to the
 * waiting callers.
 *
 * <p>Confined to the apply loop. Each batch goes through three steps: execute all commands; publish the new revision
 * and its events; complete the commands. So by the time a client gets a response, its write is readable and the watch
 * events have been handed to the watch hub.
 */
public final class ReplicatedState implements StateMachine {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicatedState.class);

    /** The nesting limit for decoding a command, which wraps a request: see {@code TxnNesting}. */
    private static final int NESTED_MESSAGES_MAX = 200;

    /** How often to recheck a full write buffer while waiting for the backend to commit. */
    private static final long BUFFER_FULL_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private static final long CHECKPOINT_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** The stores that make up the replicated state. Each must already be loaded. */
    public record Parts(
            BufferedStorage storage,
            MvccStore store,
            Lessor lessor,
            AlarmStore alarms,
            QuotaStore quotas,
            ClusterMembership members,
            EncryptionStore encryption,
            AuthStore auth) {}

    private final Parts parts;
    private final BufferedStorage storage;
    private final MvccStore store;
    private final ClusterMembership members;
    private final WatchHub watchHub;
    private final CommandExecutor executor;
    private final ApplyDurations durations;
    private final ScheduledCompactions compactions;
    private final BackendCommitTimer commitTimer;
    private final @Nullable IncomingSnapshots snapshots;
    private final Runnable membershipChanged;
    private final BatchResponses responses;
    private final int checkpointRows;
    private final Headers headers;
    private final @Nullable LongSupplier bumpClock;
    private long nextCheckpointStepNanos;
    private final ArrayList<PendingChange> changed = new ArrayList<>();

    /**
     * @param responseMemory the memory pool for the responses to commands
     * @param bumpClock milliseconds since the epoch; null if no start may bump the revision
     * @param snapshots null if this member never installs a snapshot from a peer
     * @param membershipChanged called on the apply loop after a batch that changed the members or their attributes
     */
    public ReplicatedState(
            Parts parts,
            Headers headers,
            ResponseBudget.Pool responseMemory,
            WatchHub watchHub,
            ApplyDurations durations,
            ApplyConfig config,
            LongSupplier nanoClock,
            @Nullable LongSupplier bumpClock,
            @Nullable IncomingSnapshots snapshots,
            Runnable membershipChanged) {
        this.parts = parts;
        this.storage = parts.storage();
        this.store = parts.store();
        this.members = parts.members();
        this.watchHub = watchHub;
        this.executor = new CommandExecutor(parts, headers);
        this.responses = new BatchResponses(responseMemory, nanoClock);
        this.durations = durations;
        this.compactions = new ScheduledCompactions(store, storage, nanoClock, config, durations.observer);
        this.commitTimer = new BackendCommitTimer(storage, nanoClock, config);
        this.checkpointRows = config.checkpointRows();
        this.nextCheckpointStepNanos = nanoClock.getAsLong();
        this.headers = headers;
        this.bumpClock = bumpClock;
        this.snapshots = snapshots;
        this.membershipChanged = membershipChanged;
    }

    @Override
    public LogPosition applied() {
        AppliedPosition applied = storage.applied();
        return new LogPosition(applied.index(), applied.term());
    }

    @Override
    public @Nullable LogPosition snapshotAheadOfLog() {
        AppliedPosition snapshot = snapshots == null ? null : snapshots.aheadOfLog();
        return snapshot == null ? null : new LogPosition(snapshot.index(), snapshot.term());
    }

    @Override
    public boolean isReplaceable() {
        return snapshots != null && snapshots.isReplaceable();
    }

    @Override
    public boolean isRebuilding() {
        return snapshots != null && snapshots.isRebuilding();
    }

    @Override
    public void keepWalCopy() throws IOException {
        if (snapshots != null) {
            snapshots.keepWal();
        }
    }

    @Override
    public boolean prepareToOutrunWal() throws IOException {
        if (snapshots == null) {
            return false;
        }
        // Verify all tables: a file that was copied while it was written can mix pages of several commits.
        try (BackendView view = storage.openBackendView()) {
            if (!view.hasDigests()) {
                return false;
            }
            VerifiedStorage.verifyAll(view.view());
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
        snapshots.keepOutrunWal();
        return true;
    }

    @Override
    public boolean bumpsRevision() {
        return bumpClock != null;
    }

    @Override
    public void bumpRevision() throws IOException {
        try {
            // A migration fetches the lost writes from its source again, by their revisions.
            if (new MigrationCopy(storage, store, headers).isCopy()) {
                LOG.info("keeping revision {}, since this is the copy in a migration", store.appliedRevision());
                return;
            }
            long before = store.appliedRevision();
            store.beginBatch();
            new RevisionBumps(storage, store)
                    .bumpAlone(Objects.requireNonNull(bumpClock).getAsLong());
            watchHub.publish(store.endBatch());
            LOG.warn(
                    "bumped the revision from {} to {}, and compacted all history, so that clients list again",
                    before,
                    store.appliedRevision());
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public void sync() throws IOException {
        try {
            storage.awaitDurable();
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public Membership membership() {
        return members.raftMembership();
    }

    @Override
    public void walDurable(long index) {
        storage.walDurable(index);
    }

    @Override
    public long durableIndex() {
        return storage.durableIndex();
    }

    @Override
    public int apply(List<CommittedEntry> entries) {
        try {
            return storage.hasRoom() ? applyBatch(entries) : 0;
        } catch (StorageException e) {
            throw new IllegalStateException("the backend failed while applying a command: " + e.getMessage(), e);
        }
    }

    @Override
    public boolean isRefused() {
        return storage.isRefused();
    }

    /** Applies entries until the buffer of pending rows is full. Returns how many were applied, at least one. */
    private int applyBatch(List<CommittedEntry> entries) throws StorageException {
        durations.start();
        List<ClusterMember> membersBefore = members.members();
        store.beginBatch();
        int size = 0;
        do {
            apply(entries.get(size++));
        } while (size < entries.size() && !storage.isFull());
        List<RevisionEvents> changes = store.endBatch();
        watchHub.publish(changes);
        notifyIfMembershipChanged(entries.subList(0, size), membersBefore);
        responses.complete();
        changed.forEach(PendingChange::complete);
        changed.clear();
        durations.end(size, storage.applied().index());
        commitTimer.commitIfFull();
        return size;
    }

    private void apply(CommittedEntry entry) throws StorageException {
        if (entry.type() == EntryType.CONFIG) {
            EtcdError refusal = MembershipChanges.apply(entry.change(), members);
            List<Proposal> attachment = entry.attachment();
            if (attachment != null) {
                PendingChange pending = (PendingChange) attachment.get(0);
                pending.applied(refusal, members.members());
                changed.add(pending);
            }
        } else {
            executor.startEntry(entry.index(), entry.nonce());
            List<Proposal> attachment = entry.attachment();
            if (attachment != null) {
                for (Proposal proposal : attachment) {
                    PendingCommand pending = (PendingCommand) proposal;
                    pending.context().executing(durations.startNanos);
                    execute(pending.command(), entry.term(), pending);
                }
            } else {
                for (Command command : decode(entry)) {
                    execute(command, entry.term(), null);
                }
            }
        }
        storage.applied(entry.index(), entry.term());
    }

    private void notifyIfMembershipChanged(List<CommittedEntry> batch, List<ClusterMember> before) {
        if (!members.members().equals(before)) {
            membershipChanged.run();
            return;
        }
        for (CommittedEntry entry : batch) {
            if (entry.type() == EntryType.CONFIG) {
                membershipChanged.run();
                return;
            }
        }
    }

    private void execute(Command command, long term, @Nullable PendingCommand pending) throws StorageException {
        long startNanos = durations.nanoClock.getAsLong();
        Result<? extends MessageLite> result = executor.execute(command, term, responses.budget(pending));
        durations.executed(command, result, startNanos);
        if (pending == null) {
            return;
        }
        responses.executed(pending, result);
        if (result.isOk() && command.getCompaction().getPhysical()) {
            compactions.await(command.getCompaction().getRevision(), pending);
        } else {
            responses.add(pending);
        }
    }

    private static List<Command> decode(CommittedEntry entry) {
        List<Command> commands = new ArrayList<>();
        entry.forEachCommand((bytes, offset, length) -> {
            try {
                CodedInputStream input = CodedInputStream.newInstance(bytes, offset, length);
                input.enableAliasing(true);
                input.setRecursionLimit(NESTED_MESSAGES_MAX);
                commands.add(Command.parseFrom(input));
            } catch (IOException e) {
                throw new IllegalStateException("the WAL contains a command that cannot be decoded", e);
            }
        });
        return commands;
    }

    @Override
    public void replayed() {
        responses.replayed(storage.applied().index());
    }

    @Override
    public long maintain() {
        try {
            long nanosToStep =
                    storage.hasRoom() ? Math.min(compactions.stepIfDue(), checkpointIfDue()) : BUFFER_FULL_POLL_NANOS;
            commitTimer.commitIfFull();
            return Math.min(nanosToStep, commitTimer.commitIfDue());
        } catch (StorageException e) {
            throw new IllegalStateException("the backend failed in a background commit: " + e.getMessage(), e);
        }
    }

    private long checkpointIfDue() {
        long remainingNanos = nextCheckpointStepNanos - durations.nanoClock.getAsLong();
        if (remainingNanos > 0) {
            return remainingNanos;
        }
        if (!store.checkpointStep(checkpointRows)) {
            return Long.MAX_VALUE;
        }
        nextCheckpointStepNanos = durations.nanoClock.getAsLong() + CHECKPOINT_PAUSE_NANOS;
        return CHECKPOINT_PAUSE_NANOS;
    }

    @Override
    public void install(long index, long term) {
        if (snapshots == null) {
            throw new IllegalStateException("this member cannot install snapshots");
        }
        try {
            PreparedSnapshot snapshot = snapshots.take(index, term);
            long before = store.appliedRevision();
            storage.replaceBackend(snapshots.replacement(snapshot), view -> {
                PreparedSnapshot.Loaded loaded = snapshot.loaded();
                if (loaded == null) {
                    // Startup completes the install, as after a crash at this point, and loads only the new index.
                    throw new RestartException("the heap has no room for the snapshot's keys beside the old ones. "
                            + "The snapshot is stored, and the next start loads it");
                }
                // Load these first, so that no reader sees a row before its data key and its permissions.
                parts.encryption().load(view);
                parts.auth().load(view);
                store.replace(loaded.keySpace());
                parts.lessor().replace(loaded.leases());
                parts.quotas().load(view);
                parts.alarms().load(view);
                members.load(view);
            });
            if (store.appliedRevision() > before) {
                watchHub.skipped(before + 1, store.appliedRevision());
            }
            membershipChanged.run();
            snapshots.installed();
            membershipChanged.run();
            LOG.info(
                    "snapshot installed: index={} term={} revision={} before={}",
                    index,
                    term,
                    store.appliedRevision(),
                    before);
        } catch (StorageException e) {
            throw new IllegalStateException("failed to install snapshot: " + e.getMessage(), e);
        }
    }

    /** Fails the calls that still wait for a physical compaction. Call after the node has stopped. */
    public void abandon() {
        compactions.abandon();
    }

    /**
     * Times commands, and counts and logs slow batches, which delay every later entry.
     *
     * <p>{@link #start} and {@link #end} are confined to the apply loop; {@link #slow} is thread-safe.
     */
    public static final class ApplyDurations {

        private final LongSupplier nanoClock;
        private final long warnNanos;
        private final OperationObserver observer;
        private final LongAdder slow = new LongAdder();
        private long startNanos;

        /** Creates a timer that counts batches over {@code warnNanos} as slow ({@code --warning-apply-duration}). */
        public ApplyDurations(LongSupplier nanoClock, long warnNanos, OperationObserver observer) {
            this.observer = observer;
            this.nanoClock = nanoClock;
            this.warnNanos = warnNanos;
        }

        void start() {
            startNanos = nanoClock.getAsLong();
        }

        void executed(Command command, Result<? extends MessageLite> result, long sinceNanos) {
            observer.applied(OperationNames.of(command), result.isOk(), nanoClock.getAsLong() - sinceNanos);
            if (result.isOk() && result.value() instanceof LeaseGrantResponse lease) {
                observer.leaseGranted(lease.getTTL());
            }
        }

        /** Stops timing a batch, and counts and logs it if it was slow. Call after its commands are completed. */
        void end(int entries, long lastIndex) {
            long tookNanos = nanoClock.getAsLong() - startNanos;
            if (tookNanos > warnNanos) {
                slow.increment();
                LOG.warn(
                        "applying took too long: tookMillis={} entries={} lastIndex={} expectedMillis={}",
                        tookNanos / 1_000_000,
                        entries,
                        lastIndex,
                        warnNanos / 1_000_000);
            }
        }

        /** How many batches were slow ({@code etcd_server_slow_apply_total}). */
        public long slow() {
            return slow.sum();
        }
    }
}
