package io.garboard.lifecycle.selfmanaged;

import io.garboard.console.health.Problem;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Exclusion;
import io.garboard.core.datadir.Markers.Flag;
import io.garboard.core.datadir.Name;
import io.garboard.core.member.MembershipControl;
import io.garboard.core.node.NodeStatus;
import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.StoredBackups;
import io.garboard.lifecycle.selfmanaged.Waiting.Reason;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The self-managed part of a running member: its status, whether it may serve clients, and why not. The caller alternates {@link
 * #targets} and {@link #step} every {@link #TICK_MILLIS}. Confined to one thread, except where noted.
 */
public final class Reconciler {

    public static final long TICK_MILLIS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);

    /** Longer than an election. */
    private static final long LEADERLESS_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final String name;
    private final Supplier<ClusterGoal> goals;
    private final DataDir dir;
    private final RivalHistories histories;
    private final SettingsWatch settings;
    private final KnownMembers known;
    private final MembershipControl member;
    private final LongSupplier nanoClock;
    private final Consumer<String> restart;
    private final WaitingLog log;
    private final LeaderReconciler leader;
    private final Backups backups;
    private final SpentSettings spent = new SpentSettings();

    private volatile ClusterGoal goal;

    private volatile boolean forming;
    private volatile StoredBackups ownBackups = StoredBackups.getDefaultInstance();
    /** When a leader was last seen or looked for. */
    private long soughtNanos;

    private long leaderSeenNanos;

    private boolean seekingLeader;
    private boolean reachedMajority;
    private boolean reconciling;
    private boolean expectsLeavers;

    public Reconciler(
            String name,
            String backend,
            Supplier<ClusterGoal> goals,
            DataDir dir,
            Backups backups,
            MembershipControl member,
            LongSupplier nanoClock,
            Consumer<String> restart)
            throws IOException {
        this.name = name;
        this.goals = goals;
        this.dir = dir;
        this.backups = backups;

        this.settings = new SettingsWatch(name, backend, dir, backups, nanoClock);
        this.member = member;
        this.nanoClock = nanoClock;
        this.restart = restart;
        this.log = new WaitingLog(nanoClock);
        this.leader = new LeaderReconciler(member, nanoClock);
        this.forming = dir.has(Name.FORMING);
        this.known = new KnownMembers(name, dir);
        this.goal = known.complete(goals.get(), settings.decisions(), forming);
        this.histories = new RivalHistories(member, dir, backups, nanoClock, forming);
        this.soughtNanos = nanoClock.getAsLong();
        this.leaderSeenNanos = soughtNanos;
        log.set(ledWait());
    }

    /** No cluster has replaced the data of a claimed member, so that is not marked as obsolete. */
    public static void recordRemoval(DataDir dir) throws IOException {
        if (dir.markers().wal().isClaimed()) {
            // It has run alone, and would restore alone.
            dir.markers().clearMembers();
        } else if (dir.hasWal()) {
            // kubeadm reset empties the directory under the running member, and kubeadm join refuses one that has any
            // file.
            dir.markers().set(Flag.OBSOLETE, true);
        }
    }

    /** What this member answers. Any thread. */
    public ManagedStatus status() {
        NodeStatus node = member.status();
        ManagedStatus.Builder status = ManagedStatus.newBuilder()
                .setState(ManagedStatus.State.RUNNING)
                .setName(name)
                .addAllWanted(goal.members())
                .addAllDecisions(settings.decisions())
                .mergeFrom(settings.prepared())
                .setClusterId(member.clusterId())
                .setMemberId(node.memberId())
                .setLeader(node.isLeader())
                .setAppliedIndex(node.appliedIndex())
                .setRevision(member.revision())
                .setOwnBackups(ownBackups)
                .setForming(forming)
                .addAllRemovedCandidates(leader.removedCandidates())
                .setWaiting(node.isLeader() ? leader.obstacle() : "");
        for (ClusterMember each : member.members()) {
            status.addMembers(Survey.describe(each));
        }
        return status.build();
    }

    /**
     * False for new data until its member is a voter among a majority of the wanted number. Before that, a write could be
     * acknowledged by a minority of the disks. Also false for data that a restore has replaced. Any thread.
     */
    public boolean mayServe() {
        return !forming && histories.isCurrent();
    }

    /** False until the store has answered: a backup of replaced data would make it look current. Any thread. */
    public boolean mayBackUp() {
        return histories.isConfirmed();
    }

    /** Why a restore or continue-from setting has no effect; null if none is held up. Any thread. */
    public @Nullable Waiting ignoredSetting() {
        return settings.problem();
    }

    /** Any thread. */
    public List<Problem> spentSettings() {
        return spent.problems();
    }

    /** Null if the member waits for nothing. Any thread. */
    public @Nullable Waiting waiting() {
        return log.current();
    }

    /** While set, a leader asks the others often: one that leaves as it stops has little time. */
    public void expectLeavers(boolean expected) {
        expectsLeavers = expected;
    }

    /** The peer URLs to ask for the next step; null if no step is due. */
    public @Nullable List<List<String>> targets() throws IOException {
        ClusterGoal configured = goals.get();
        recordMembers(configured);
        goal = known.complete(configured, settings.decisions(), forming);
        member.alsoDial(configured.addresses());
        // Reading the backups must not delay the start.
        boolean isFirst = histories.checkStore(restart);
        checkFormed(member.status());
        spent.update(
                configured,
                settings.decisions(),
                mayServe() && waiting() == null && member.status().leaderId() != 0 ? member.members() : List.of(),
                nanoClock.getAsLong());
        boolean restoring = !isFirst && settings.check(goal);
        List<List<String>> urls = clusterTargets();
        reconciling = urls != null;
        if (!restoring) {
            return urls;
        }
        return Stream.concat(otherUrls(), urls == null ? Stream.empty() : urls.stream())
                .distinct()
                .toList();
    }

    private void recordMembers(ClusterGoal configured) {
        boolean needed = configured.external() != null || configured.hasPendingRestore(settings.decisions());
        // A restored cluster waits for the members of the one that it replaces.
        if (!needed || (forming && !known.isEmpty())) {
            return;
        }
        try {
            known.follow(namedMembers(), wasForced(configured));
        } catch (IOException e) {
            // A full disk must not keep the member from serving. A restore checks the live membership too.
            LOG.debug("cannot record the members", e);
        }
    }

    /** Names are replicated only by a quorum, which a restored snapshot or a renamed member may never have had. */
    private List<ClusterMember> namedMembers() {
        long self = member.status().memberId();
        List<ClusterMember> members = member.members();
        boolean neverFormed = members.stream().noneMatch(ClusterMember::isStarted);
        return members.stream()
                .map(each -> neverFormed || each.id() == self
                        ? new ClusterMember(
                                each.id(),
                                each.id() == self ? name : Long.toHexString(each.id()),
                                each.peerUrls(),
                                each.clientUrls(),
                                each.learner())
                        : each)
                .toList();
    }

    /** While the setting that forced this cluster stands, those that it left behind may prove it a mistake. */
    private boolean wasForced(ClusterGoal configured) {
        ClusterGoal.ContinueFrom setting = configured.continueFrom();
        return setting != null
                && setting.values().isIn(settings.decisions())
                && !configured.hasPendingSetting(settings.decisions());
    }

    /** Of the list, and of the membership. */
    private Stream<List<String>> otherUrls() {
        long self = member.status().memberId();
        return Stream.concat(
                goal.except(name).stream().map(ManagedMember::getPeerUrlsList),
                member.members().stream().filter(each -> each.id() != self).map(MembershipPolicy::urls));
    }

    private @Nullable List<List<String>> clusterTargets() throws IOException {
        NodeStatus node = member.status();
        long now = nanoClock.getAsLong();
        // A learner never times its leader out.
        boolean led = node.leaderId() != 0 && !node.isLearner();
        if (led) {
            ownBackups = StoredBackups.getDefaultInstance();
            soughtNanos = now;
            leaderSeenNanos = now;
            log.set(ledWait());
        }
        if (node.isLeader()) {
            dismissContinueFrom();
        }
        seekingLeader = pendingContinueFrom() != null || now - soughtNanos >= LEADERLESS_NANOS;
        if (!seekingLeader) {
            return leader.targets(
                    goal, !goal.listsAll() && wasForced(goal) ? known.others() : List.of(), expectsLeavers);
        }
        soughtNanos = now;
        return otherUrls().distinct().toList();
    }

    public void step(Survey peers) throws IOException {
        if (settings.mustStop(status(), goal, peers, id -> member.connectedSinceNanos(id) != 0)) {
            restart.accept("restore " + Objects.requireNonNull(goal.restore()).id() + " is to be carried out");
            return;
        }
        if (!reconciling || isOverruled(peers)) {
            return;
        }
        ClusterGoal.ContinueFrom continueFrom = pendingContinueFrom();
        if (!seekingLeader) {
            leader.step(status(), goal, peers);
        } else if (member.status().isLeader() || !peers.where(this::isOwnLeader).isEmpty()) {
            log.set(ledWait());
            leaderSeenNanos = nanoClock.getAsLong();
            dismissContinueFrom();
        } else if (continueFrom != null) {
            awaitElection(continueFrom, peers.reachesMajority(member.clusterId(), goal.majority()));
        } else if (peers.where(this::hasContinuedWithout).stream().anyMatch(histories::hasReplacedQuorum)) {
            dir.markers().set(Flag.OBSOLETE, true);
            restart.accept("the cluster has continued without this member, which will ask to rejoin");
        } else {
            log.set(diagnose(peers));
        }
    }

    /** An election that failed in a partition says nothing about the quorum, so it is tried again when that heals. */
    private void awaitElection(ClusterGoal.ContinueFrom setting, boolean reachesMajority) throws IOException {
        if (reachesMajority && !reachedMajority) {
            leaderSeenNanos = nanoClock.getAsLong();
        }
        reachedMajority = reachesMajority;
        if (nanoClock.getAsLong() - leaderSeenNanos >= LEADERLESS_NANOS) {
            if (reachesMajority) {
                settings.record(setting.leaderless());
            }
            restart.accept("the cluster is to continue from " + setting.member());
        }
    }

    private boolean isOwnLeader(ManagedStatus peer) {
        return peer.getLeader()
                && peer.getClusterId() == member.clusterId()
                && Survey.lists(peer, member.status().memberId());
    }

    private boolean hasContinuedWithout(ManagedStatus peer) {
        return histories.hasContinuedWithout(peer, settings.decisions());
    }

    /** Whether the members that this cluster was forced to continue without have a quorum after all. */
    private boolean isOverruled(Survey peers) throws IOException {
        ManagedStatus rival = histories.findRival(peers);
        ClusterGoal.ContinueFrom setting = goal.continueFrom();
        // They had a leader when the setting came, so its reason never held.
        if (rival != null && setting != null && setting.decision().isRecordedBy(rival)) {
            dir.markers().wal().exclude(Exclusion.DIVERGED, member.status().memberId());
            restart.accept("continue-from " + setting.id() + " was a mistake: " + rival.getName()
                    + " leads a quorum that was never lost");
        }
        return rival != null;
    }

    /** What a member that has a leader waits for. */
    private @Nullable Waiting ledWait() {
        Waiting other = histories.waiting();
        return other == null && forming ? formingWait() : other;
    }

    private ClusterGoal.@Nullable ContinueFrom pendingContinueFrom() {
        ClusterGoal.ContinueFrom setting = goal.continueFrom();
        return setting == null || setting.decision().isIn(settings.decisions()) ? null : setting;
    }

    /** Left pending, the setting would act at the next passing outage. */
    private void dismissContinueFrom() throws IOException {
        ClusterGoal.ContinueFrom setting = pendingContinueFrom();
        if (setting != null) {
            LOG.warn("continue-from {} is ignored for good: the cluster has a leader", setting.id());
            settings.record(setting.decision());
        }
    }

    private void checkFormed(NodeStatus node) throws IOException {
        List<Long> voters = member.members().stream()
                .filter(each -> !each.learner())
                .map(ClusterMember::id)
                .toList();
        if (forming && voters.contains(node.memberId()) && voters.size() >= goal.majority()) {
            dir.markers().set(Flag.FORMING, false);
            forming = false;
        }
    }

    private Waiting formingWait() {
        String obstacle = member.status().isLeader() ? leader.obstacle() : "";
        return new Waiting(
                Reason.FORMING,
                "clients are served once this member is a voter, and the cluster has " + goal.majority() + " or more"
                        + (obstacle.isEmpty() ? "" : ": " + obstacle));
    }

    private Waiting diagnose(Survey peers) {
        List<ManagedStatus> rivals = peers.where(peer ->
                hasContinuedWithout(peer) || (Survey.hasUsableData(peer) && peer.getClusterId() != member.clusterId()));
        if (!rivals.isEmpty()) {
            return Waiting.severalClusters("this member and " + Survey.names(rivals));
        }
        Waiting heldUp = settings.problem();
        if (heldUp != null && goal.hasPendingRestore(settings.decisions())) {
            return new Waiting(Reason.NO_QUORUM, "this member finds no quorum, and " + heldUp.cause(), heldUp.advice());
        }
        ownBackups = backups.furthest(member.revision());
        List<String> findings = new ArrayList<>();
        ClusterGoal all = goal.listsAll() ? goal : goal.withMembers(KnownMembers.of(name, namedMembers()));
        for (ManagedMember other : all.except(name)) {
            ManagedStatus peer = peers
                    .where(each -> each.getName().equals(other.getName())
                            || Survey.ownUrls(each).equals(other.getPeerUrlsList()))
                    .stream()
                    .findFirst()
                    .orElse(null);
            if (peer == null) {
                findings.add(peers.silence(other));
            } else if (peer.getState() != ManagedStatus.State.RUNNING) {
                findings.add(other.getName() + (Survey.hasUsableData(peer) ? " is stopped" : " has no usable data"));
            }
        }
        return Waiting.noQuorum(
                findings.isEmpty() ? "no leader is elected" : String.join("; ", findings), status(), goal, peers);
    }
}
