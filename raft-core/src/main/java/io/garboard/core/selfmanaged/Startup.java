package io.garboard.core.selfmanaged;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.member.MembershipControl;
import io.garboard.core.member.bootstrap.Bootstrap;
import io.garboard.core.member.bootstrap.Exclusion;
import io.garboard.core.member.state.ClusterSettings;
import io.garboard.core.membership.ClusterIdentity;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.ManagedStatus.State;
import io.garboard.core.selfmanaged.StartPolicy.Action;
import io.garboard.core.selfmanaged.Waiting.Reason;
import io.garboard.core.wal.UnusableDataException;
import io.garboard.core.wal.WalCorruptException;
import io.garboard.core.wal.WalIdentity;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the {@link StartPolicy}. The caller alternates {@link #targets} and {@link #step} until that returns a plan, starts
 * the member, and reports {@link #started} or {@link #recovers}. Confined to one thread, except where noted.
 */
public final class Startup {

    private static final Logger LOG = LoggerFactory.getLogger(Startup.class);

    /** A running member redials its peers every second. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final int CALLERS_MAX = 16;

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * How the member is to start.
     *
     * @param first its identity if it has no WAL yet
     */
    public record Plan(ClusterSettings rules, Bootstrap.@Nullable Result first) {}

    private record Failure(String text, boolean replaceable, long nanos) {}

    private final String name;
    private final Supplier<ClusterGoal> goals;
    private final ClusterSettings rules;
    private final MemberData data;
    private final Backups backups;
    private final LongSupplier nanoClock;
    private final WaitingLog log;
    /** Never used by another process, so a member that lost its disk cannot come back under an id that has voted. */
    private final long candidateId;

    private final Map<List<String>, Long> callers = new ConcurrentHashMap<>();
    private final Set<String> decisions = new TreeSet<>();
    private ClusterGoal goal;
    private @Nullable Failure startFailure;
    private @Nullable Failure restoreFailure;
    private volatile long contactNanos;
    private volatile ManagedStatus status;

    public Startup(
            String name,
            Supplier<ClusterGoal> goals,
            ClusterSettings rules,
            MemberData data,
            Backups backups,
            RandomGenerator random,
            LongSupplier nanoClock)
            throws IOException {
        this.name = name;
        this.goals = goals;
        this.rules = rules;
        this.data = data;
        this.backups = backups;
        this.nanoClock = nanoClock;
        this.log = new WaitingLog(nanoClock);
        this.candidateId = random.nextLong() | 1;
        this.goal = goals.get();
        this.contactNanos = nanoClock.getAsLong();
        data.recover();
        this.status = inspect();
    }

    /** What this member answers. Any thread. */
    public ManagedStatus status() {
        return status;
    }

    /** Any thread. */
    public @Nullable Waiting waiting() {
        return log.current();
    }

    /**
     * A running member has called, or the peer listener has just opened. Any thread.
     *
     * @param peerUrls of the caller; empty if they are unknown
     */
    public void contacted(List<String> peerUrls) {
        contactNanos = nanoClock.getAsLong();
        if (!peerUrls.isEmpty() && (callers.size() < CALLERS_MAX || callers.containsKey(peerUrls))) {
            callers.put(peerUrls, contactNanos);
        }
    }

    /** The plan for an ordinary restart, which needs no answer from anybody; null for any other start. */
    public @Nullable Plan planAlone() throws IOException {
        ManagedStatus own = inspect();
        boolean ordinary = startFailure == null
                && own.getState() == State.STOPPED
                && own.getDecisionsList().containsAll(goal.decisions());
        return ordinary ? new Plan(rules, null) : null;
    }

    /** The peer URLs to ask for the next step. */
    public List<List<String>> targets() {
        goal = goals.get();
        callers.values().removeIf(nanos -> nanoClock.getAsLong() - nanos >= 2 * QUIET_NANOS);
        // In a rolling restart, this member's list may name nobody of the cluster that adds it.
        return Stream.concat(
                        goal.except(name).stream().<List<String>>map(ManagedMember::getPeerUrlsList),
                        callers.keySet().stream())
                .distinct()
                .toList();
    }

    /** Null while the member has to wait. Blocks during a restore. */
    public @Nullable Plan step(Survey peers) throws IOException {
        // The cause may have been a peer that was down, or a passing I/O error.
        if (isOver(startFailure) && peers.where(ManagedStatus::getLeader).isEmpty()) {
            startFailure = null;
        }
        ManagedStatus own = inspect();
        Failure failure = startFailure;
        String finding = failure != null ? failure.text : data.finding();
        Action action = new StartPolicy(own, candidateId, finding, goal, peers, isQuiet(), backups::list).decide();
        if (action instanceof StartPolicy.Wait wait) {
            await(own, wait.waiting(), wait.joinable());
        } else if (action instanceof StartPolicy.NoteDecision note) {
            data.record(note.decision());
        } else if (action instanceof StartPolicy.Obsolete) {
            data.markObsolete();
        } else if (action instanceof StartPolicy.Start start) {
            return start(own, start.forceNewCluster());
        } else if (action instanceof StartPolicy.Join join) {
            return join(own, join.inviter(), finding);
        } else if (action instanceof StartPolicy.Restore restore) {
            return restore(own, restore.setting());
        } else {
            LOG.info("founding a new cluster: every member is empty, and there is no backup");
            reset(own);
            return new Plan(rules, founding(own));
        }
        return null;
    }

    private ManagedStatus inspect() throws IOException {
        ManagedStatus.Builder own = ManagedStatus.newBuilder()
                .setName(name)
                .setState(startFailure != null && startFailure.replaceable ? State.UNUSABLE : data.state())
                .addAllWanted(goal.members())
                .addAllDecisions(data.decisions());
        WalIdentity identity = data.identity();
        if (identity != null) {
            own.setClusterId(identity.clusterId()).setMemberId(identity.memberId());
        }
        ClusterGoal.Restore restore = goal.restore();
        return own.setRestoreId(restore == null ? "" : restore.id()).build();
    }

    private boolean isQuiet() {
        return nanoClock.getAsLong() - contactNanos >= QUIET_NANOS;
    }

    private boolean isOver(@Nullable Failure failure) {
        return failure == null || nanoClock.getAsLong() - failure.nanos >= RETRY_NANOS;
    }

    private void await(ManagedStatus own, Waiting waiting, boolean joinable) {
        log.set(waiting);
        status = own.toBuilder()
                .setWaiting(waiting.text())
                .setCandidateId(joinable ? candidateId : 0)
                .build();
    }

    private @Nullable Plan start(ManagedStatus own, boolean forceNewCluster) {
        Failure failure = startFailure;
        if (failure != null && !forceNewCluster) {
            await(own, new Waiting(Reason.UNUSABLE_DATA, failure.text), false);
            return null;
        }
        decisions.addAll(goal.decisions());
        return new Plan(forceNewCluster ? rules.forcedNew() : rules, null);
    }

    private Plan join(ManagedStatus own, ManagedStatus inviter, String finding) throws IOException {
        if (own.getState() != State.EMPTY) {
            LOG.warn("setting this member's data aside until it is replaced: {}", finding);
        }
        LOG.info("joining cluster {} as a learner", Long.toHexString(inviter.getClusterId()));
        reset(own);
        decisions.addAll(inviter.getDecisionsList());
        List<ClusterMember> members = inviter.getMembersList().stream()
                .map(member -> new ClusterMember(member.getId(), "", member.getPeerUrlsList(), List.of(), false))
                .toList();
        WalIdentity identity = new WalIdentity(inviter.getClusterId(), candidateId);
        return new Plan(rules, new Bootstrap.Result(identity, rules.forFirstStart(List.of(), members)));
    }

    private @Nullable Plan restore(ManagedStatus own, ClusterGoal.@Nullable Restore setting) throws IOException {
        if (isOver(restoreFailure)) {
            if (restoreFailure == null) {
                await(own, new Waiting(Reason.FORMING, "restoring from the backup store"), false);
            }
            // A rollback of the configuration can bring an earlier setting back.
            backups.list().restoreIds().stream()
                    .filter(id -> !id.isEmpty())
                    .forEach(id -> decisions.add(ClusterGoal.Restore.decision(id)));
            try {
                backups.restore(setting, founding(own), () -> {
                    if (!isQuiet()) {
                        throw new IOException("a running member called meanwhile");
                    }
                    reset(own);
                });
                return new Plan(rules, null);
            } catch (IOException e) {
                restoreFailure = new Failure(String.valueOf(e.getMessage()), false, nanoClock.getAsLong());
                decisions.clear();
                data.recover();
            }
        }
        Failure failure = restoreFailure;
        String text = "the restore failed, and will be tried again: " + (failure == null ? "" : failure.text);
        await(inspect(), new Waiting(Reason.RESTORE, text), setting == null);
        return null;
    }

    /** New data has every present setting behind it. */
    private void reset(ManagedStatus own) throws IOException {
        decisions.addAll(own.getDecisionsList());
        decisions.addAll(goal.decisions());
        startFailure = null;
        data.reset();
    }

    /** With one voter and a cluster id that no earlier founding had. */
    private Bootstrap.Result founding(ManagedStatus own) {
        ClusterMember self = new ClusterMember(candidateId, "", Survey.ownUrls(own), List.of(), false);
        WalIdentity identity = new WalIdentity(ClusterIdentity.clusterId(List.of(candidateId)), candidateId);
        return new Bootstrap.Result(identity, rules.forFirstStart(List.of(self), List.of()));
    }

    /** The member did not start. Returns whether its data is the cause, in which case the steps go on. */
    public boolean recovers(Throwable failure) throws IOException {
        if (data.isIncomplete()) {
            return false;
        }
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            boolean diverged = cause instanceof Exclusion.ExcludedException e && e.exclusion() == Exclusion.DIVERGED;
            if (cause instanceof Exclusion.ExcludedException
                    || cause instanceof WalCorruptException
                    || cause instanceof UnusableDataException
                    || (cause instanceof StorageException e && e.isDamage())) {
                // Its entries may be the only copy of acknowledged writes.
                String text = diverged
                        ? "this member has committed entries that its cluster lacks. To keep them, stop the others and set"
                                + " continue-from: {id: NAME, member: " + name
                                + "}; to drop them, move its data and WAL directories aside"
                        : String.valueOf(failure.getMessage());
                LOG.error("cannot start on this data: {}", text);
                startFailure = new Failure(text, !diverged, nanoClock.getAsLong());
                decisions.clear();
                status = inspect();
                return true;
            }
        }
        return false;
    }

    /**
     * The member runs.
     *
     * @param restart ends the process so that its supervisor starts it again
     */
    public Reconciler started(MembershipControl member, Consumer<String> restart) throws IOException {
        data.started(decisions);
        return new Reconciler(name, goals, data, member, nanoClock, restart);
    }
}
