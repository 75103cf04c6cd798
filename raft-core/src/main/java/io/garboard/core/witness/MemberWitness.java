package io.garboard.core.witness;

import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.MembershipChange;
import io.garboard.core.datadir.Markers;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.membership.ClusterOrigin;
import io.garboard.core.node.PeerPositions;
import io.garboard.core.node.WitnessPort;
import io.garboard.core.raft.RaftPosition;
import io.garboard.core.raft.WitnessRecord;
import io.garboard.core.raft.WitnessRecord.Kind;
import io.garboard.core.raft.WitnessStanding;
import io.garboard.core.service.WitnessStatus;
import io.garboard.core.service.WitnessStatus.State;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Worker;
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.witness.WitnessFiles.Contact;
import io.garboard.core.witness.WitnessFiles.Pair;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a member's calls to its witness on a thread of their own, and remembers their outcome. Thread-safe. */
public final class MemberWitness implements WitnessPort, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MemberWitness.class);

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long a member that stops waits to hear whether this one can use the store. */
    private static final long HAND_OVER_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long the response to a removal waits for the release. By default, etcdctl gives up after five seconds. */
    private static final long RELEASE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** A store can fill up, or get a second pool, so one race of its trial is repeated after this many rests. */
    private static final int RESTS_PER_RACE = 10;

    private static final String UNREAD = "it has not been read yet";

    private final WitnessStore store;
    private final WalIdentity self;
    private final ClusterMembership members;
    private final LongSupplier nanoClock;
    private final WitnessMarker marker;
    private final CreationTrial creations;
    private final WitnessFiles files;
    private final FormerSeries former;
    private final Worker worker;
    /** Writes the marker, and so never waits for the store. */
    private final Worker disk;

    private final AtomicBoolean hasSuspendedOthers = new AtomicBoolean();
    /** One for each removal of the last {@link #RELEASE_NANOS} at most. */
    private final Queue<CompletableFuture<Boolean>> awaited = new ConcurrentLinkedQueue<>();

    private volatile @Nullable WitnessRecord newest;
    private volatile String obstacle = UNREAD;
    private volatile boolean isAlone;
    private volatile boolean isInContact;

    // Written by the worker.
    private volatile String writeError = "";
    private volatile boolean isRacing;
    private volatile long backupFailuresSeen;
    private volatile long nextDoubtNanos;
    private long nextRaceNanos;

    public MemberWitness(
            WitnessStore store,
            WalIdentity self,
            ClusterMembership members,
            Markers.Wal markers,
            MemberThreads threads,
            LongSupplier nanoClock,
            LongSupplier random)
            throws IOException {
        this.store = store;
        this.self = self;
        this.members = members;
        this.nanoClock = nanoClock;
        this.marker = new WitnessMarker(markers);
        this.creations = new CreationTrial(store.files(), threads, nanoClock, random);
        RecordFiles records = new RecordFiles(store.files(), random);
        this.files = new WitnessFiles(records, marker, creations, self.memberId(), store.errorText());
        this.former = new FormerSeries(records);
        this.worker = threads.worker("witness", 1, Integer.MAX_VALUE);
        this.disk = threads.worker("witness-marker", 1, Integer.MAX_VALUE);
        this.nextRaceNanos = nanoClock.getAsLong();
        this.nextDoubtNanos = nextRaceNanos;
    }

    /** Returns null unless this member is one of two voters. Once both have started, the cluster's origin is final. */
    private @Nullable Pair pair() {
        List<ClusterMember> voters = members.voters();
        int own = voters.stream().map(ClusterMember::id).toList().indexOf(self.memberId());
        if (voters.size() != 2 || own < 0 || !voters.stream().allMatch(ClusterMember::isStarted)) {
            return null;
        }
        Series series = Series.of(
                prefixOfCluster(),
                voters.get(0).id(),
                voters.get(1).id(),
                members.removedIds().size());
        return new Pair(series, voters.get(1 - own).id(), voters.get(1 - own).name());
    }

    boolean isOtherVoter(long memberId) {
        Pair pair = pair();
        return pair != null && pair.otherId() == memberId;
    }

    /** Returns the number of the last record that this member has read, or may have created. */
    long lastRecord() {
        Pair pair = pair();
        return pair == null ? 0 : marker.lastRecord(pair.series());
    }

    private String prefixOfCluster() {
        return Series.prefixOfCluster(self.clusterId(), members, store.location());
    }

    @Override
    public void read(Consumer<@Nullable WitnessRecord> done) {
        Pair pair = pair();
        if (pair == null) {
            done.accept(null);
            return;
        }
        Contact contact = isInContact ? Contact.BOTH : isAlone ? Contact.ALONE : Contact.NONE;
        worker.execute(() -> {
            WitnessRecord found = null;
            try {
                // A claim does not wait for this. A release does, since it costs the warrant even if it then fails.
                if (contact == Contact.BOTH) {
                    checkWrites(false);
                }
                found = read(pair, contact);
            } catch (IOException | RuntimeException e) {
                obstacle = store.errorText().apply(e);
            }
            done.accept(found);
            endWaits();
        });
    }

    /** Detaches a record that this member must leave to the other, since it could serve no client. */
    private WitnessRecord read(Pair pair, Contact contact) throws IOException {
        WitnessFiles.Found found = files.read(pair, contact);
        String unfitness = found.record().namesBoth() ? store.unfitness().get() : "";
        obstacle = Stream.of(unfitness, found.obstacle(), writeError)
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
        newest = found.record();
        isRacing = found.obstacle().equals(WitnessFiles.UNDER_WAY);
        return unfitness.isEmpty() ? found.record() : found.record().detached();
    }

    /** Throws unless the store takes a file. It asks the store only now and then, and after any failure. */
    private void checkWrites(boolean isUrgent) throws IOException {
        long now = nanoClock.getAsLong();
        boolean isDue = isUrgent || !writeError.isEmpty() || hasBackupFailed();
        backupFailuresSeen = store.backupFailures().getAsLong();
        try {
            if (isDue) {
                nextDoubtNanos = now + restNanos() / 2;
                creations.write();
            } else if (now - nextRaceNanos >= 0 && creations.fault().isEmpty()) {
                creations.race();
                nextRaceNanos = now + RESTS_PER_RACE * restNanos();
            }
            writeError = "";
        } catch (IOException | RuntimeException e) {
            writeError = store.errorText().apply(e);
            throw e;
        }
    }

    private boolean hasBackupFailed() {
        return store.backupFailures().getAsLong() != backupFailuresSeen;
    }

    @Override
    public boolean isInDoubt() {
        return isInContact && (isRacing || (hasBackupFailed() && nanoClock.getAsLong() - nextDoubtNanos >= 0));
    }

    @Override
    public long restNanos() {
        return store.rest().toNanos();
    }

    @Override
    public void create(WitnessRecord record, Consumer<Boolean> done) {
        worker.execute(() -> {
            boolean isCreated = false;
            try {
                isCreated = files.create(record);
                writeError = "";
            } catch (IOException | RuntimeException e) {
                writeError = store.errorText().apply(e);
                obstacle = writeError;
                LOG.warn("witness: cannot create record {}: {}", record.number(), obstacle);
            }
            if (isCreated) {
                newest = record;
                obstacle = record.kind() == Kind.UNTRIED ? "its trial is being repeated" : "";
                String whom = record.kind() == Kind.ONE ? "only this" : record.namesBoth() ? "either" : "no";
                LOG.info("witness: record {} lets {} member go on alone", record.number(), whom);
            }
            done.accept(isCreated);
            endWaits();
        });
    }

    @Override
    public WitnessStanding standing() {
        return marker.standing();
    }

    @Override
    public void save(WitnessStanding standing, Runnable done) {
        disk.execute(() -> saveNow(standing, done));
    }

    private void saveNow(WitnessStanding standing, Runnable done) {
        try {
            marker.save(standing);
        } catch (IOException e) {
            obstacle = "cannot write to the WAL directory: " + store.errorText().apply(e);
            LOG.warn("witness: {}", obstacle);
            disk.executeAfter(RETRY_NANOS, () -> saveNow(standing, done));
            return;
        }
        done.run();
    }

    @Override
    public void report(boolean alone, boolean inContact) {
        isAlone = alone;
        isInContact = inContact;
    }

    /** Tries the store, and passes whether this member could serve clients, but could not claim in it promptly. */
    void needsPromise(Consumer<Boolean> done) {
        Pair pair = pair();
        if (pair == null || worker.isClosed()) {
            done.accept(false);
            return;
        }
        CompletableFuture<Boolean> isUsable = new CompletableFuture<>();
        var _ = isUsable.thenAccept(
                usable -> done.accept(!usable && store.unfitness().get().isEmpty()));
        disk.executeAfter(HAND_OVER_NANOS, () -> isUsable.complete(false));
        worker.execute(() -> {
            try {
                checkWrites(true);
                WitnessRecord found = read(pair, Contact.NONE);
                isUsable.complete(!found.isDetached()
                        && (found.namesBoth() || found.namesOnly(self.memberId()))
                        && !standing().bars(found));
            } catch (IOException | RuntimeException e) {
                obstacle = store.errorText().apply(e);
                isUsable.complete(false);
            }
        });
    }

    @Override
    public long removedId(byte[] change) {
        try {
            MembershipChange parsed = MembershipChange.parseFrom(change);
            return parsed.getKind() == MembershipChange.Kind.REMOVE ? parsed.getMemberId() : 0;
        } catch (InvalidProtocolBufferException _) {
            // The apply loop refuses such a change.
            return 0;
        }
    }

    /** Refuses the repair of a lost WAL from the other voter, if this member may have committed entries without it. */
    public PeerPositions guarding(PeerPositions peers, long appliedIndex) {
        return () -> {
            Pair pair = pair();
            if (standing().hasWarrant()
                    || (pair != null && files.read(pair, Contact.NONE).record().mayNameOnly(self.memberId()))) {
                throw mayLackWrites(pair == null ? "the other voter" : pair.otherName());
            }
            RaftPosition highest = peers.highest();
            // The marker may have been rolled back with the WAL, and so have lost a warrant or a promise.
            if (pair != null && highest.logEnd().index() < appliedIndex) {
                throw mayLackWrites(pair.otherName());
            } else if (pair != null) {
                marker.save(standing().promising(highest.logEnd()));
            }
            return highest;
        };
    }

    private static IOException mayLackWrites(String otherName) {
        return new IOException("by the witness, " + otherName + " may lack writes that this member took alone");
    }

    /** Whether the other voter may have taken writes alone, of which only this member's promise tells. */
    boolean mayBeLeftBehind() {
        WitnessStanding standing = standing();
        return standing.hasPromised() && !standing.hasWarrant() && pair() != null;
    }

    /** Runs {@code done} once a new series has its release. It waits only briefly, since the store may be away. */
    public void afterRelease(Runnable done) {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        awaited.add(released);
        var _ = released.thenRun(() -> {
            awaited.removeIf(CompletableFuture::isDone);
            done.run();
        });
        disk.executeAfter(RELEASE_NANOS, () -> released.complete(false));
        endWaits();
    }

    private void endWaits() {
        if (!awaited.isEmpty() && (disk.isClosed() || status().state() != State.UNUSABLE)) {
            awaited.forEach(released -> released.complete(true));
        }
    }

    /** Call at the start, and after each change of the members. */
    public void membersChanged() throws IOException {
        marker.fenceOldRelease(pair() != null);
        fenceFormerMembers();
    }

    /**
     * Keeps the members from before a forced new cluster or a restore from going on alone. Retries in the background
     * until the store responds.
     */
    private void fenceFormerMembers() {
        if (members.removedIds().stream().anyMatch(members::isForcedOut)) {
            worker.execute(
                    () -> untilDone(() -> former.endForcedOut(prefixOfCluster(), members::isForcedOut), RETRY_NANOS));
        }
        // Without its nonce, the cluster would take its own series for another's.
        ClusterOrigin origin = members.origin();
        if (origin.restoreDigest() != 0 && origin.nonce() != 0 && !hasSuspendedOthers.getAndSet(true)) {
            worker.execute(() -> untilDone(() -> former.suspendOtherClusters(prefixOfCluster()), RETRY_NANOS));
        }
    }

    private interface StoreCall {
        boolean run() throws IOException;
    }

    /** A store without any former series is asked again at doubling intervals: it may not be mounted yet. */
    private void untilDone(StoreCall call, long pauseNanos) {
        try {
            if (!call.run()) {
                worker.executeAfter(pauseNanos, () -> untilDone(call, 2 * pauseNanos));
            }
        } catch (IOException | RuntimeException _) {
            // The backups report the store's outage.
            worker.executeAfter(RETRY_NANOS, () -> untilDone(call, pauseNanos));
        }
    }

    public WitnessStatus status() {
        Pair pair = pair();
        if (pair == null) {
            return new WitnessStatus(State.IGNORED, "", "");
        }
        WitnessRecord known = newest;
        if (known == null || !known.series().equals(pair.series().prefix())) {
            known = WitnessRecord.of(pair.series().prefix(), 0, Kind.UNTRIED);
        }
        String why = switch (known.kind()) {
            case ENDED -> "a new cluster was forced without this member";
            case SUSPENDED ->
                "a restored cluster uses the store, and may have replaced this one. If so, stop this member";
            case BOTH -> obstacle.isEmpty() && !marker.hasRaced() ? WitnessFiles.UNDER_WAY : obstacle;
            case UNTRIED, TRIED, ONE -> obstacle;
        };
        State state = state(known, pair.otherId(), why.isEmpty());
        if (state == State.UNUSABLE && why.isEmpty()) {
            why = known.kind() == Kind.UNTRIED ? UNREAD : "the leader has yet to write a record";
        }
        return new WitnessStatus(state, pair.otherName(), why);
    }

    private State state(WitnessRecord known, long otherId, boolean isUsable) {
        WitnessStanding standing = standing();
        if (isAlone || (known.namesOnly(self.memberId()) && !standing.hasPromised() && (isUsable || !isInContact))) {
            return State.ALONE;
        } else if (standing.hasWarrant() || known.kind() == Kind.ENDED) {
            return State.UNUSABLE;
        } else if (known.holderId() == otherId || (standing.hasPromised() && !isInContact)) {
            return State.BEHIND;
        }
        return known.namesBoth() && isUsable && !standing.bars(known) ? State.READY : State.UNUSABLE;
    }

    /** Does not wait for a call to the store: a record that lands late is safe. */
    @Override
    public void close() {
        worker.close(0);
        disk.close(Long.MAX_VALUE);
        marker.close();
        endWaits();
    }
}
