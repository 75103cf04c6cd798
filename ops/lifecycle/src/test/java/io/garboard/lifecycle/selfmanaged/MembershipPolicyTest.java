package io.garboard.lifecycle.selfmanaged;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.ManagedStatus.State;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Member 1 leads five voters. */
class MembershipPolicyTest {

    private final List<ClusterMember> members = new ArrayList<>();
    private final Map<List<String>, ManagedStatus> answers = new LinkedHashMap<>();
    private final Set<Long> connected = new HashSet<>();
    private final Set<Long> gone = new HashSet<>();
    private final Set<List<String>> backingOff = new HashSet<>();
    private boolean authenticated = true;
    private final List<List<String>> joinRequests = new ArrayList<>();
    private boolean external;

    MembershipPolicyTest() {
        for (long id = 1; id <= 5; id++) {
            members.add(new ClusterMember(id, "m" + id, urls(id), List.of(), false));
            runs(id, 5);
        }
    }

    private static List<String> urls(long id) {
        return List.of("https://m" + id);
    }

    private static ManagedStatus.Builder status(long id, int wanted) {
        List<ManagedMember> list = LongStream.rangeClosed(1, wanted)
                .mapToObj(each -> ClusterGoal.member("m" + each, urls(each)))
                .toList();
        return ManagedStatus.newBuilder().setName("m" + id).addAllWanted(list);
    }

    private void runs(long id, int wanted) {
        connected.add(id);
        answers.put(
                urls(id),
                status(id, wanted)
                        .setState(State.RUNNING)
                        .setMemberId(id)
                        .setAppliedIndex(10)
                        .build());
    }

    private void emptied(long id) {
        connected.remove(id);
        answers.put(
                urls(id),
                status(id, 5).setState(State.EMPTY).setCandidateId(100 + id).build());
    }

    private void isGone(long id) {
        connected.remove(id);
        answers.remove(urls(id));
        gone.add(id);
    }

    private String decide(long caughtUpIndex) {
        MembershipPolicy.Step step = new MembershipPolicy(
                        answers.get(urls(1)),
                        authenticated,
                        external,
                        joinRequests,
                        members,
                        connected,
                        gone,
                        backingOff,
                        caughtUpIndex,
                        new Survey(answers, Map.of()))
                .decide();
        return step instanceof MembershipPolicy.Change change
                ? change.change().getKind() + " " + change.change().getMemberId()
                : step.toString();
    }

    @Test
    void twoEmptiedMembersAreReplacedOneAfterTheOther() {
        emptied(4);
        emptied(5);
        assertThat(decide(10)).isEqualTo("REMOVE 4");
        members.remove(3);
        assertThat(decide(10)).isEqualTo("ADD_LEARNER 104");
        members.add(new ClusterMember(104, "m4", urls(4), List.of(), true));
        assertThat(decide(10)).contains("has to catch up first");
        connected.add(104L);
        answers.put(
                urls(4),
                status(4, 5)
                        .setState(State.RUNNING)
                        .setMemberId(104)
                        .setAppliedIndex(10)
                        .build());
        assertThat(decide(11)).contains("has to catch up first");
        assertThat(decide(10)).isEqualTo("PROMOTE 104");
        members.set(4, members.get(4).promoted());
        assertThat(decide(10)).isEqualTo("REMOVE 5");
    }

    @Test
    void aPairsLostMemberIsRemovedBeforeItsSuccessorIsPromoted() {
        answers.clear();
        connected.clear();
        members.subList(2, 5).clear();
        members.set(1, new ClusterMember(3, "m3", urls(3), List.of(), false));
        members.add(new ClusterMember(2, "m2", urls(2), List.of(), true));
        runs(1, 2);
        runs(2, 2);
        assertThat(decide(10)).contains("member 3 has been removed");

        isGone(3);
        assertThat(decide(10)).isEqualTo("REMOVE 3");
        members.remove(1);
        assertThat(decide(10)).isEqualTo("PROMOTE 2");
    }

    @Test
    void aVoterThatWorksOrIsMerelyDownStays() {
        emptied(4);
        connected.add(4L);
        isGone(5);
        assertThat(decide(10)).startsWith("Idle[obstacle=its predecessor, member 4, is still running");
        runs(4, 5);
        assertThat(decide(10)).isEqualTo("Idle[obstacle=]");
    }

    @Test
    void aReplacementNeedsPeerTlsAndWaitsOutItsBackoff() {
        emptied(4);
        backingOff.add(urls(4));
        assertThat(decide(10)).contains("check its disk");
        authenticated = false;
        assertThat(decide(10)).contains("needs peer TLS", "etcdctl member remove 4");
    }

    @Test
    void absentMemberIsRemovedOnceNoMemberListsIt() {
        isGone(5);
        runs(1, 4);
        runs(2, 4);
        runs(3, 4);
        assertThat(decide(10)).isEqualTo("Idle[obstacle=]");
        answers.remove(urls(4));
        assertThat(decide(10)).isEqualTo("Idle[obstacle=]");
        runs(4, 4);
        assertThat(decide(10)).isEqualTo("REMOVE 5");
    }

    @Test
    void aMemberLeavesOnlyWhileThoseThatStayWork() {
        runs(5, 3);
        isGone(2);
        assertThat(decide(10)).contains("m5 will leave once");
        gone.clear();
        runs(2, 5);
        assertThat(decide(10)).isEqualTo("REMOVE 5");
    }

    @Test
    void aLearnerThatNoVoterNamesIsLeftAloneAndBlocksNothing() {
        members.add(new ClusterMember(6, "m6", urls(6), List.of(), true));
        runs(6, 6);
        assertThat(decide(10)).isEqualTo("Idle[obstacle=]");

        isGone(6);
        emptied(4);
        assertThat(decide(10)).isEqualTo("REMOVE 4");
        members.remove(3);
        assertThat(decide(10)).isEqualTo("ADD_LEARNER 104");
    }

    @Test
    void newPeerUrlsAreCommittedOnlyIfTheMemberAnswersThere() {
        for (long id : new long[] {1, 2}) {
            List<String> moved = List.of("https://moved" + id);
            ManagedStatus before = answers.get(urls(id));
            ManagedStatus after = before.toBuilder()
                    .setWanted((int) id - 1, ClusterGoal.member("m" + id, moved))
                    .build();
            answers.put(urls(id), after);
            assertThat(decide(10)).contains("are not used");

            answers.put(moved, after);
            assertThat(decide(10)).isEqualTo("UPDATE " + id);
            answers.remove(moved);
            answers.put(urls(id), before);
        }
    }

    @Test
    void theBackoffDoublesUpToTenMinutesAndIsForgotten() {
        ReplacementBackoff backoff = new ReplacementBackoff();
        List<Long> delays = new ArrayList<>();
        long now = 0;
        for (int i = 0; i < 10; i++) {
            now += i == 9 ? 3600 : 0;
            assertThat(backoff.delayed(SECONDS.toNanos(now))).isEmpty();
            long added = now;
            backoff.added(urls(1), SECONDS.toNanos(now));
            while (!backoff.delayed(SECONDS.toNanos(now)).isEmpty()) {
                now++;
            }
            delays.add(now - added);
        }
        assertThat(delays).containsExactly(0L, 10L, 20L, 40L, 80L, 160L, 320L, 600L, 600L, 0L);
    }

    @Test
    void withExternalMembershipNoListRemovesAMemberOrPromotesALearner() {
        external = true;
        runsAlone(1, 2, 3, 4);
        isGone(5);
        members.add(new ClusterMember(6, "m6", urls(6), List.of(), true));
        runsAlone(6);
        assertThat(decide(10)).isEqualTo("Idle[obstacle=]");
    }

    @Test
    void withExternalMembershipOnlyAMemberThatAsksIsAddedAgain() {
        external = true;
        runsAlone(1, 2, 3, 4);
        emptied(5);
        assertThat(decide(10)).isEqualTo("REMOVE 5");
        members.remove(4);
        assertThat(decide(10)).isEqualTo("Idle[obstacle=]");
        joinRequests.add(urls(5));
        assertThat(decide(10)).isEqualTo("ADD_LEARNER 105");
    }

    private void runsAlone(long... ids) {
        for (long id : ids) {
            runs(id, 0);
            answers.put(
                    urls(id),
                    answers.get(urls(id)).toBuilder()
                            .addWanted(ClusterGoal.member("m" + id, urls(id)))
                            .build());
        }
    }
}
