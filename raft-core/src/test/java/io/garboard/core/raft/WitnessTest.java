package io.garboard.core.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.raft.WitnessRecord.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The cases that the simulations do not draw. */
class WitnessTest {

    private final CoreCluster cluster = CoreCluster.ofVoters(2);
    private final CoreWitness store = new CoreWitness(new SplittableRandom(1));
    private final CoreDriver one = cluster.member(1);
    private final CoreDriver two = cluster.member(2);

    @BeforeEach
    void becomeRedundant() {
        one.use(store);
        two.use(store);
        cluster.elect(1);
        run(5);
        assertThat(store.newest("0", 0).kind()).isEqualTo(Kind.BOTH);
    }

    private void run(int ticks) {
        for (int i = 0; i < ticks; i++) {
            cluster.tickAll();
            cluster.deliverAll();
            store.settle();
        }
    }

    private void letOneGoOnAlone() {
        cluster.cutOff(2);
        run(50);
        assertThat(one.core().witness().isAlone()).isTrue();
    }

    @Test
    void aHealthyPairWritesNoFurtherRecord() {
        one.transferLeadership(2);
        run(300);

        assertThat(store.newest("0", 0).number()).isOne();
    }

    @Test
    void aMemberWhoseElectionsAreHeldDoesNotGoOnAlone() {
        one.core().holdElections(true);
        two.core().holdElections(true);
        cluster.cutOff(1);
        run(300);

        assertThat(store.claims).isZero();
        assertThat(two.core().leaderId()).isZero();

        two.core().holdElections(false);
        run(100);

        assertThat(two.core().witness().isAlone()).isTrue();
    }

    private void suspend() {
        assertThat(store.create(store.newest("0", 0).suspension())).isTrue();
    }

    @Test
    void nobodyGoesOnAloneAfterARestore() {
        cluster.cutOff(2);
        suspend();
        run(300);

        assertThat(store.claims).isZero();
    }

    @Test
    void aPairThatRunsBesideARestoredCopyBecomesRedundantAgain() {
        suspend();
        run(100);

        assertThat(store.newest("0", 0).kind()).isEqualTo(Kind.BOTH);
    }

    @Test
    void aMemberThatRunsAloneBesideARestoredCopyCanStillRestart() {
        letOneGoOnAlone();
        suspend();
        run(100);
        one.crash(one.applied.size());
        run(100);

        assertThat(one.core().witness().isAlone()).isTrue();
    }

    private void restartOne() {
        one.crash(one.applied.size());
        run(100);
    }

    @Test
    void aMemberThatWasAloneResumesWithoutTheStoreAgainAndAgain() {
        letOneGoOnAlone();
        store.awayFor.add(1L);
        restartOne();
        restartOne();

        assertThat(one.core().witness().isAlone()).isTrue();
    }

    @Test
    void aMemberThatResumedWithoutTheStoreStopsForARestore() {
        letOneGoOnAlone();
        suspend();
        store.awayFor.add(1L);
        restartOne();
        store.awayFor.clear();
        run(100);

        assertThat(one.core().witness().isAlone()).isFalse();
        assertThat(one.standing.hasWarrant()).isFalse();
    }

    /** As after a rollback of the WAL directory's markers, or a time on release 0.6.0, which leaves them as they are. */
    @Test
    void anOldWarrantEndsWithAnEntryOfALaterTerm() {
        letOneGoOnAlone();
        WitnessStanding old = one.standing;
        int committed = one.applied.size();
        cluster.cutOff();
        run(50);
        one.transferLeadership(2);
        run(20);
        cluster.cutOff(1);
        store.awayFor.add(1L);
        one.standing = old;
        // The commit index needs no fsync.
        HardState state = one.log().hardState();
        one.log().setHardState(new HardState(state.term(), state.votedFor(), committed));
        one.crash(committed);
        run(100);

        assertThat(two.core().witness().isAlone()).isTrue();
        assertThat(one.core().witness().isAlone()).isFalse();
    }

    @Test
    void theStoreOverrulesTheWarrantOfARolledBackDisk() {
        letOneGoOnAlone();
        WitnessRecord released = store.newest("0", 0)
                .release(new LogPosition(one.core().lastIndex() + 1, one.core().term()));
        store.create(released);
        store.create(released.claim(2, LogPosition.START));
        restartOne();

        assertThat(one.core().leaderId()).isZero();
        assertThat(one.standing.hasWarrant()).isFalse();
    }

    @Test
    void aRolledBackDiskThatHasResumedClaimsOnNoLaterRelease() {
        letOneGoOnAlone();
        store.create(store.newest("0", 0)
                .release(new LogPosition(one.core().lastIndex() + 1, one.core().term())));
        store.awayFor.add(1L);
        store.awayFor.add(2L);
        restartOne();
        assertThat(one.core().witness().isAlone()).isTrue();
        store.awayFor.remove(1L);
        run(200);

        assertThat(one.core().witness().isAlone()).isFalse();
        assertThat(store.newest("0", 0).kind()).isEqualTo(Kind.BOTH);
    }

    @Test
    void aMemberWhoseReleaseMayStillLandNeedsANewClaim() {
        letOneGoOnAlone();
        store.holdsCreations = true;
        cluster.cutOff();
        run(50);
        cluster.cutOff(2);
        run(50);
        store.create(store.held.getFirst());

        assertThat(store.newest("0", 0).kind()).isEqualTo(Kind.BOTH);
        assertThat(one.core().witness().isAlone()).isFalse();
    }

    @Test
    void aReleaseWaitsForTheFollowersDisk() {
        two.fsyncHangs = true;
        suspend();
        run(100);

        assertThat(store.releases).isOne();
    }

    @Test
    void aPromiseCountsOnlyInItsTerm() {
        List<LogPosition> late = new ArrayList<>();
        two.promise(late::add);
        run(1);
        one.transferLeadership(2);
        run(100);
        two.transferLeadership(1);
        run(5);

        one.core().witness().promised(2, late.getFirst(), 1);

        assertThat(one.core().leaderId()).isOne();
        assertThat(two.standing.hasPromised()).isFalse();
        assertThat(one.core().witness().isWarranted()).isFalse();
    }

    @Test
    void aPromiseThatIsLostLeavesThePairRedundant() {
        two.promise(_ -> {});
        run(200);

        assertThat(store.newest("0", 0).kind()).isEqualTo(Kind.BOTH);
        assertThat(two.standing.hasPromised()).isFalse();
    }

    /** A void record would need a trial, and so the member that has stopped. */
    @Test
    void aMemberThatIsStoppingLeavesTheRecordForTheLeadersClaim() {
        two.core().witness().stopping();
        two.promise(_ -> {});
        two.core().witness().doubt();
        run(3);

        letOneGoOnAlone();
    }

    @Test
    void aMemberThatIsStoppingDoesNotClaim() {
        long term = two.core().term();
        two.core().witness().stopping();
        store.awayFor.add(1L);
        cluster.cutOff(1);
        run(100);

        assertThat(store.claims).isZero();
        assertThat(two.core().term()).as("a claim begins with a new term").isEqualTo(term);
    }

    @Test
    void aMemberThatStopsWhileItSavesItsTermDoesNotClaim() {
        store.awayFor.add(1L);
        two.fsyncHangs = true;
        cluster.cutOff(1);
        run(100);
        assertThat(two.core().term()).isGreaterThan(one.core().term());

        two.core().witness().stopping();
        two.core().witness().persistedTerm(two.core().term());
        run(100);

        assertThat(store.claims).isZero();
    }

    @Test
    void aLeaderRisksNoWarrantOnAReleaseToAMemberThatIsStopping() {
        two.core().witness().stopping();
        store.holdsCreations = true;
        store.promise(two, one);
        run(1);
        one.core().witness().doubt();
        run(5);

        letOneGoOnAlone();
    }

    @Test
    void aMemberThatIsAloneByAPromiseTellsTheStoreWhenItIsBack() {
        store.awayFor.addAll(List.of(1L, 2L));
        store.promise(two, one);
        run(1);
        letOneGoOnAlone();
        store.awayFor.clear();
        run(100);

        assertThat(store.newest("0", 0).namesOnly(1)).isTrue();
    }

    private void letTwoPromiseWithoutTheStore() {
        store.awayFor.addAll(List.of(1L, 2L));
        store.promise(two, one);
        run(1);
    }

    private void letTwoForgetItsPromise() {
        letTwoPromiseWithoutTheStore();
        letOneGoOnAlone();
        two.standing = WitnessStanding.NONE;
        two.crash(two.applied.size());
    }

    @Test
    void aLoneMemberBacksOffFromAStoreThatTakesNoClaim() {
        letTwoPromiseWithoutTheStore();
        letOneGoOnAlone();
        store.holdsCreations = true;
        store.awayFor.remove(1L);
        run(500);
        store.held.clear();

        int electionTicks = one.core().config().electionTicks();
        run(50 * electionTicks);

        assertThat(store.held).hasSizeBetween(1, 10);
    }

    @Test
    void aPromiseCountsWhileItsMemberIsStillStopping() {
        letTwoPromiseWithoutTheStore();
        run(30);

        letOneGoOnAlone();
    }

    @Test
    void aPromiseNoLongerCountsOnceItsMemberIsBack() {
        letTwoForgetItsPromise();
        cluster.cutOff();
        run(30);
        store.awayFor.remove(2L);
        cluster.cutOff(2);
        run(100);

        assertThat(two.core().witness().isAlone()).isTrue();
        assertThat(one.core().witness().isAlone()).isFalse();
    }

    @Test
    void aPromiseThatIsOverEndsWithAReleaseAlone() {
        letTwoPromiseWithoutTheStore();
        letOneGoOnAlone();
        cluster.cutOff();
        run(30);
        store.awayFor.remove(1L);
        run(100);

        assertThat(store.releases).isEqualTo(2);
    }

    @Test
    void aMemberThatIsAloneByAPromiseStopsForALaterClaim() {
        letTwoForgetItsPromise();
        store.awayFor.remove(2L);
        run(100);
        store.awayFor.clear();
        run(100);

        assertThat(store.newest("0", 0).namesOnly(2)).isTrue();
        assertThat(one.core().witness().isAlone()).isFalse();
    }

    @Test
    void aMemberThatIsAloneByAPromiseGoesOnBesideAnEarlierClaim() {
        store.awayFor.add(1L);
        cluster.cutOff(1);
        run(100);
        assertThat(store.newest("0", 0).namesOnly(2)).isTrue();
        store.awayFor.add(2L);
        cluster.cutOff();
        run(100);
        two.transferLeadership(1);
        run(5);
        letTwoPromiseWithoutTheStore();
        letOneGoOnAlone();
        store.awayFor.clear();
        run(100);

        assertThat(store.newest("0", 0).namesOnly(1)).isTrue();
        assertThat(one.core().witness().isAlone()).isTrue();
    }

    @Test
    void aLoneMemberStopsForAClaimInPlaceOfItsExpiredOne() {
        WitnessRecord release = store.newest("0", 0);
        letOneGoOnAlone();

        one.core().witness().read(release.claim(2, LogPosition.START).detached());

        assertThat(one.core().witness().isAlone()).isFalse();
    }

    @Test
    void aLeaderGoesOnWithoutAFollowerWhoseDiskHangs() {
        two.fsyncHangs = true;
        long index = one.propose("a");
        run(200);

        assertThat(one.core().commitIndex()).isEqualTo(index);
        assertThat(store.claims).isOne();
    }

    @Test
    void aFollowerGoesOnWithoutALeaderWhoseDiskHangs() {
        one.fsyncHangs = true;
        one.core().setWalStalled(true);
        one.propose("a");
        run(200);

        assertThat(two.core().witness().isAlone()).isTrue();
    }

    @Test
    void aMemberThatHasLostWhatItCommittedAloneDoesNotLeadAgain() {
        letOneGoOnAlone();
        HardState state = one.log().hardState();
        LogPosition lost = new LogPosition(one.core().lastIndex() + 1, state.term());
        one.log().setHardState(new HardState(state.term(), state.votedFor(), state.commitIndex(), lost));
        one.crash(one.applied.size());
        cluster.cutOff();
        run(300);

        assertThat(one.core().leaderId()).isZero();
        assertThat(two.core().leaderId()).isZero();
    }

    @Test
    void aFollowerDoesNotClaimWhileItsLogAddsAVoter() {
        one.proposeConfig(Membership.ofVoters(1L, 2L, 3L));
        cluster.deliver(message -> message.from() == 1);

        for (int i = 0; i < 100; i++) {
            two.tick();
            store.settle();
        }

        assertThat(store.claims).isZero();
    }

    @Test
    void aLeaderThatIsAloneConfirmsNoReadOnceAThirdVoterIsCommitted() {
        letOneGoOnAlone();
        RaftCore core = one.core();
        long index = core.propose(EntryType.CONFIG, new byte[] {1, 2, 3, 0});
        one.log().append(core.ready(0).entries());
        core.persisted(index, core.term());
        assertThat(core.commitIndex()).isEqualTo(index);

        core.readIndex(7);

        assertThat(core.ready(0).readStates()).isEmpty();
    }
}
