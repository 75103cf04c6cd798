package io.garboard.health;

import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.console.wire.MemberHealth;
import io.garboard.core.cluster.LinkError;
import io.garboard.core.service.Member;
import io.garboard.core.service.MemberMetric;
import io.garboard.core.service.MemberReport;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.MemberListRequest;
import io.garboard.etcd.rpc.MemberListResponse;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Polls the other members in the background, and reports members that are down, broken links and local lag. */
public final class PeerCheck implements Check {
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final int ENTRIES_BEHIND_MAX = 10_000;

    private static final LinkError NO_RESPONSE = new LinkError(LinkError.Kind.OTHER, "no response");

    private record Poll(MemberListResponse list, Map<Long, MemberReport> reports) {}

    private final Member member;
    private final boolean isFromKit;
    private final LongSupplier nanoClock;
    private volatile Poll last = new Poll(MemberListResponse.getDefaultInstance(), Map.of());
    private long polledNanos;

    public PeerCheck(Member member, LongSupplier nanoClock) {
        this(member, false, nanoClock);
    }

    /** @param isFromKit whether {@code garboard init} has written the member's files, and so its list of members */
    public PeerCheck(Member member, boolean isFromKit, LongSupplier nanoClock) {
        this.member = member;
        this.isFromKit = isFromKit;
        this.nanoClock = nanoClock;
        this.polledNanos = nanoClock.getAsLong();
    }

    /** Returns the reports of the members that responded to the last poll, including this one. Thread-safe. */
    public Collection<MemberReport> reports() {
        return last.reports.values();
    }

    public Map<String, MemberReport> reportsByName() {
        Poll poll = last;
        Map<String, MemberReport> named = new HashMap<>();
        for (var peer : poll.list.getMembersList()) {
            MemberReport report = poll.reports.get(peer.getID());
            if (report != null && !peer.getName().isEmpty()) {
                named.put(peer.getName(), report);
            }
        }
        return named;
    }

    /** Parses the health section of a report. Returns the default instance if it is absent or malformed. */
    public static MemberHealth health(MemberReport report) {
        try {
            return MemberHealth.parseFrom(report.health());
        } catch (InvalidProtocolBufferException _) {
            return MemberHealth.getDefaultInstance();
        }
    }

    @Override
    public void run(Consumer<Problem> found) {
        if (nanoClock.getAsLong() - polledNanos >= POLL_NANOS) {
            polledNanos = nanoClock.getAsLong();
            member.cluster()
                    .memberList(
                            RequestContext.INTERNAL,
                            MemberListRequest.getDefaultInstance(),
                            ResponseCallback.ignore()
                                    .then(list -> member.reportOfAll(reports -> last = new Poll(list, reports))));
        }
        Poll poll = last;
        findProblems(
                poll.list,
                poll.reports,
                member.metrics().value(MemberMetric.PROPOSALS_APPLIED),
                member.metrics().linkErrors(),
                member.hasLeader(),
                isFromKit,
                found);
    }

    static void findProblems(
            MemberListResponse list,
            Map<Long, MemberReport> reports,
            long appliedIndex,
            Map<Long, LinkError> errors,
            boolean hasLeader,
            boolean isFromKit,
            Consumer<Problem> found) {
        long self = list.getHeader().getMemberId();
        Map<Long, String> names = new HashMap<>();
        for (var peer : list.getMembersList()) {
            long id = peer.getID();
            String name = peer.getName().isEmpty() ? Long.toHexString(id) : peer.getName();
            names.put(id, name);
            if (!reports.containsKey(id) && !BrokenLinks.isReached(id, reports)) {
                ProblemCode code = peer.getIsLearner() ? ProblemCode.LEARNER_DOWN : ProblemCode.MEMBER_DOWN;
                Problem down = code.of(name + " is unreachable at " + String.join(", ", peer.getPeerURLsList()))
                        .about(name);
                LinkError error = errors.getOrDefault(id, NO_RESPONSE);
                String step = peer.getName().isEmpty() && hasLeader
                        ? "It was added, but has never started. Start it with an empty data directory, and unless it is self-managed, with --initial-cluster-state=existing. Check the network and the peer certificates."
                        : LinkAdvice.forSilentMember(error.kind(), code.nextStep());
                // Suggest removing the member only if there is a leader, since a removal needs a quorum.
                found.accept(
                        down.withError(error).withNextStep(hasLeader ? step + removalAdvice(id, isFromKit) : step));
            }
        }
        for (List<Long> ends : BrokenLinks.among(reports)) {
            if (ends.contains(self) && names.keySet().containsAll(ends)) {
                String pair = ends.stream().map(names::get).sorted().collect(Collectors.joining(" and "));
                Problem broken = ProblemCode.BROKEN_LINK
                        .of("The link between " + pair + " is broken")
                        .about(pair);
                LinkError error = errors.get(ends.get(0) == self ? ends.get(1) : ends.get(0));
                found.accept(
                        error == null
                                ? broken
                                : broken.withError(error).withNextStep(LinkAdvice.forRunningMember(error.kind())));
            }
        }
        long behind = reports.values().stream()
                        .mapToLong(report -> health(report).getAppliedIndex())
                        .max()
                        .orElse(0)
                - appliedIndex;
        if (behind > ENTRIES_BEHIND_MAX) {
            found.accept(
                    ProblemCode.MEMBER_LAGGING.of(names.get(self) + " is " + behind + " entries behind the others"));
        }
    }

    private static String removalAdvice(long id, boolean isFromKit) {
        if (isFromKit) {
            return " If its machine is gone for good, install its directory from the kit on a new machine with the same"
                    + " address. For another address, run garboard init with the whole new list and a new name for the"
                    + " new member, and install what it prints.";
        }
        return " Only if its machine or its data is gone for good, run etcdctl member remove " + Long.toHexString(id)
                + ", take it out of any cluster file, and then add its replacement.";
    }
}
