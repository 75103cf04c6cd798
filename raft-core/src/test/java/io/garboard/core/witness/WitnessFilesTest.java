package io.garboard.core.witness;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.garboard.core.datadir.Markers;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.WitnessRecord;
import io.garboard.core.raft.WitnessRecord.Kind;
import io.garboard.core.raft.WitnessStanding;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.wal.FaultDisk;
import io.garboard.core.witness.WitnessFiles.Contact;
import io.garboard.core.witness.WitnessFiles.Found;
import io.garboard.spi.backup.BackupStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WitnessFilesTest {

    private static final Series SERIES = Series.of("witness_00_", 1, -2, 0);
    private static final LogPosition RELEASED = new LogPosition(7, 3);

    private static final byte[] OTHER_KEY = {};

    private final Store store = new Store();
    private final Voter one = new Voter(store, 1, -2);
    private final Voter two = new Voter(store, -2, 1);

    /** A store of a plug-in from before the witness. */
    private static class OldStore implements BackupStore {
        volatile Map<String, byte[]> files = new ConcurrentSkipListMap<>();
        int listings;

        @Override
        @SuppressWarnings("ReferenceEquality") // OTHER_KEY is a sentinel
        public InputStream open(String name) throws IOException {
            if (files.get(name) == OTHER_KEY) {
                throw new IOException("it needs another key");
            } else if (!files.containsKey(name)) {
                throw new NoSuchFileException(name);
            }
            return new ByteArrayInputStream(files.get(name));
        }

        @Override
        public List<StoredFile> list() {
            listings++;
            return files.keySet().stream().map(name -> new StoredFile(name, 1)).toList();
        }

        @Override
        public NewFile create(String name) {
            throw new AssertionError();
        }

        @Override
        public void delete(String name) {
            assertThat(Series.Name.parse(name)).isEmpty();
            files.remove(name);
        }

        @Override
        public void close() {}
    }

    private static class Store extends OldStore {
        boolean overwrites;
        boolean repeatsRequests;
        boolean losesReplies;

        @Override
        public boolean createExclusive(String name, byte[] content) throws IOException {
            boolean isCreated = files.putIfAbsent(name, content) == null;
            if (losesReplies) {
                throw new IOException("timed out");
            }
            return (isCreated && !repeatsRequests) || overwrites;
        }

        /** Leaves an empty mount point, and returns the share. */
        Map<String, byte[]> unmount() {
            Map<String, byte[]> share = files;
            files = new ConcurrentSkipListMap<>();
            return share;
        }

        void put(long number, String line) {
            files.put(SERIES.record(number), line.getBytes(US_ASCII));
        }
    }

    private static final class Voter {
        final Markers.Wal wal = new Markers.Wal(new FaultDisk(), Path.of("/wal"));
        final RecordFiles records;
        final CreationTrial creations;
        final long id;
        final long otherId;
        long raceNanos;
        long nowNanos;

        Voter(BackupStore store, long id, long otherId) {
            Random random = new Random(id);
            this.records = new RecordFiles(store, random::nextLong);
            this.creations =
                    new CreationTrial(store, MemberThreads.system(), () -> nowNanos += raceNanos, random::nextLong);
            this.id = id;
            this.otherId = otherId;
        }

        /** As after a restart: only the marker is remembered. */
        WitnessFiles files() throws IOException {
            wal.disk().createDirectories(wal.directory());
            return new WitnessFiles(records, new WitnessMarker(wal), creations, id, Throwable::getMessage);
        }

        Found read(Series series, Contact contact) throws IOException {
            return files().read(new WitnessFiles.Pair(series, otherId, "m" + Math.abs(otherId)), contact);
        }

        WitnessRecord read() throws IOException {
            return read(SERIES, Contact.NONE).record();
        }
    }

    private static WitnessRecord claim(long number, long id) {
        return new WitnessRecord(SERIES.prefix(), number, Kind.ONE, id, RELEASED);
    }

    private Found afterTrial(Series series, Voter other) throws IOException {
        for (int i = 0; i < 5; i++) {
            one.read(series, Contact.BOTH);
            other.read(series, Contact.BOTH);
        }
        return one.read(series, Contact.BOTH);
    }

    private Found afterTrial(Voter other) throws IOException {
        return afterTrial(SERIES, other);
    }

    /** Returns the number of the release, which both have read. */
    private long arm(Series series) throws IOException {
        WitnessRecord tried = afterTrial(series, two).record();
        assertThat(tried.kind()).isEqualTo(Kind.TRIED);
        long number = tried.number() + 1;
        assertThat(one.files().create(new WitnessRecord(series.prefix(), number, Kind.BOTH, 0, RELEASED)))
                .isTrue();
        assertThat(two.read(series, Contact.BOTH).record().namesBoth()).isTrue();
        return number;
    }

    @Test
    void theTrialPassesInAStoreThatBothSeeAndLeavesNoProbe() throws Exception {
        assertThat(afterTrial(two).record().kind()).isEqualTo(Kind.TRIED);
        assertThat(store.files).hasSize(4);
    }

    @Test
    void aClaimWhoseOutcomeIsUnknownCountsAsTheLastRecordAfterARestart() throws Exception {
        long released = arm(SERIES);
        assertThat(one.files().marker().lastRecord(SERIES)).isEqualTo(released);

        store.losesReplies = true;
        assertThatThrownBy(() -> one.files().create(claim(released + 1, 1))).hasMessage("timed out");
        assertThat(one.files().marker().lastRecord(SERIES)).isEqualTo(released + 1);

        assertThat(one.read().namesOnly(1)).isTrue();
        assertThat(one.files().marker().lastRecord(SERIES)).isEqualTo(released + 1);
    }

    @Test
    void theTrialOfASlowStoreTakesSeveralReads() throws Exception {
        one.raceNanos = TimeUnit.MILLISECONDS.toNanos(300);

        assertThat(one.read(SERIES, Contact.BOTH).obstacle()).contains("under way");
        assertThat(afterTrial(two).record().kind()).isEqualTo(Kind.TRIED);
    }

    @Test
    void theTrialPassesOnceAWrongKeyIsCorrected() throws Exception {
        store.files.put(SERIES.trial(0, -2, "trial"), OTHER_KEY);

        assertThat(afterTrial(two).record().kind()).isEqualTo(Kind.TRIED);
    }

    @Test
    void twoStoresDoNotPassForOne() throws Exception {
        Store other = new Store();
        assertThat(afterTrial(new Voter(other, -2, 1)).obstacle()).contains("trial file of m2", "the same store");

        // As with replication in one direction.
        store.files.putAll(other.files);
        assertThat(one.read(SERIES, Contact.BOTH).record().kind()).isEqualTo(Kind.UNTRIED);
    }

    @Test
    void aStoreThatOverwritesFailsTheTrialForGood() throws Exception {
        store.overwrites = true;
        assertThat(afterTrial(two).obstacle()).contains("If-None-Match");

        store.overwrites = false;
        assertThat(afterTrial(two).record().kind()).isEqualTo(Kind.UNTRIED);
        assertThat(store.files).isEmpty();
    }

    @Test
    void aStoreThatChecksANameOnlyWhenAnUploadBeginsFailsTheTrial() throws Exception {
        CountDownLatch begun = new CountDownLatch(2);
        Store late = new Store() {
            private volatile String first = "";

            @Override
            public boolean createExclusive(String name, byte[] content) throws IOException {
                first = first.isEmpty() ? name : first;
                if (files.containsKey(name)) {
                    return false;
                } else if (!name.equals(first)) {
                    begun.countDown();
                    assertThat(Uninterruptibles.awaitUninterruptibly(begun, 1, TimeUnit.MINUTES))
                            .isTrue();
                }
                files.put(name, content);
                return true;
            }
        };

        assertThat(new Voter(late, 1, -2).creations.run()).contains("uploads that overlap");
    }

    @Test
    void aRaceThatFailsLaterVoidsTheRecord() throws Exception {
        arm(SERIES);
        store.overwrites = true;
        one.creations.race();

        assertThat(one.read(SERIES, Contact.BOTH).record().namesBoth()).isFalse();
        assertThat(two.read().kind()).isEqualTo(Kind.UNTRIED);
    }

    @Test
    void aStoreWithoutTheOperationSaysSo() {
        assertThatThrownBy(() -> new Voter(new OldStore(), 1, -2).read(SERIES, Contact.BOTH))
                .hasMessageContaining("cannot create a file exclusively");
    }

    @Test
    void aRepeatedRequestFindsItsOwnRecordButNoEarlierOne() throws Exception {
        arm(SERIES);
        store.repeatsRequests = true;
        store.listings = 0;

        assertThat(two.files().create(claim(2, -2))).isTrue();
        assertThat(two.files().create(claim(2, -2))).isFalse();
        assertThat(one.read()).isEqualTo(claim(2, -2));
        assertThat(store.listings).isZero();
    }

    @Test
    void theNameOfAnExpiredRecordWinsNothing() throws Exception {
        arm(SERIES);
        assertThat(two.records.create(claim(3, -2))).isTrue();

        assertThat(one.files().create(claim(2, 1))).isFalse();
    }

    @Test
    void aReleaseDoesNotCountAgainWhenTheClaimAfterItExpires() throws Exception {
        arm(SERIES);
        assertThat(two.files().create(claim(2, -2))).isTrue();
        assertThat(one.read()).isEqualTo(claim(2, -2));
        store.files.remove(SERIES.record(2));

        assertThat(one.read().namesBoth()).isFalse();
    }

    @Test
    void aLoneMemberVoidsTheNumberOfItsExpiredClaim() throws Exception {
        arm(SERIES);
        assertThat(two.files().create(claim(2, -2))).isTrue();
        store.files.remove(SERIES.record(2));
        two.read(SERIES, Contact.ALONE);

        assertThat(one.read().kind()).isEqualTo(Kind.UNTRIED);
    }

    @Test
    void aClaimInAnEmptyMountPointNeverCounts() throws Exception {
        arm(SERIES);
        Map<String, byte[]> share = store.unmount();

        assertThat(one.read().mayNameOnly(1)).isTrue();
        assertThat(one.files().create(claim(2, 1))).isFalse();
        assertThat(one.read()).isEqualTo(claim(2, 1).detached());

        assertThat(afterTrial(new Voter(new Store(), -2, 1)).record().kind()).isEqualTo(Kind.UNTRIED);
        store.files = share;
        assertThat(one.read().namesBoth()).isTrue();
    }

    @Test
    void aStoreThatHasLostItsFilesIsTriedAgainBeyondTheOldNumbers() throws Exception {
        long before = arm(SERIES);
        store.unmount();

        assertThat(arm(SERIES)).isGreaterThan(before + 1);
    }

    @Test
    void theRecordsOfAnEarlierStoreCountOnlyAfterAnotherTrial() throws Exception {
        arm(SERIES);
        arm(Series.of("witness_11_", 1, -2, 0));

        assertThat(one.read().namesBoth()).isFalse();
        assertThat(arm(SERIES)).isEqualTo(3);
    }

    @Test
    void anOldTrialIsNotPassedAgain() throws Exception {
        afterTrial(two);
        arm(Series.of("witness_11_", 1, -2, 0));

        for (int i = 0; i < 5; i++) {
            assertThat(one.read(SERIES, Contact.BOTH).record().kind()).isEqualTo(Kind.UNTRIED);
        }
    }

    private void returnToAStalledTrial(boolean hasOldestFileExpired) throws Exception {
        one.read(SERIES, Contact.BOTH);
        two.read(SERIES, Contact.BOTH);
        if (hasOldestFileExpired) {
            store.files.remove(SERIES.trial(0, 1, "trial"));
        }
        arm(Series.of("witness_11_", 1, -2, 0));

        for (int i = 0; i < 5; i++) {
            assertThat(one.read(SERIES, Contact.BOTH).record().kind()).isEqualTo(Kind.UNTRIED);
        }
        assertThat(afterTrial(two).record().kind()).isEqualTo(Kind.TRIED);
    }

    @Test
    void aStalledTrialIsNotFinishedAlone() throws Exception {
        returnToAStalledTrial(false);
    }

    @Test
    void aStalledTrialIsNotFinishedAloneOnceItsOldestFileHasExpired() throws Exception {
        returnToAStalledTrial(true);
    }

    @Test
    void aRecordOfRelease060CountsWhileTheRacesAreMadeUpForOnce() throws Exception {
        store.put(1, "BOTH 0 7 3 5f\n");
        one.raceNanos = TimeUnit.MILLISECONDS.toNanos(600);
        assertThat(one.read().namesBoth()).isTrue();
        assertThat(one.nowNanos).isZero();

        Found found = one.read(SERIES, Contact.BOTH);
        assertThat(found.obstacle()).contains("under way");
        for (int i = 0; i < 30; i++) {
            assertThat(found.record().namesBoth()).isTrue();
            found = one.read(SERIES, Contact.BOTH);
        }

        assertThat(found.obstacle()).isEmpty();
        assertThat(new WitnessMarker(one.wal).hasRaced()).isTrue();
    }

    @Test
    void aRecordOfRelease060IsVoidedIfALaterRaceFails() throws Exception {
        store.put(1, "BOTH 0 7 3 5f\n");
        one.raceNanos = TimeUnit.MILLISECONDS.toNanos(600);
        assertThat(one.read(SERIES, Contact.BOTH).record().namesBoth()).isTrue();
        store.overwrites = true;

        assertThat(one.read(SERIES, Contact.BOTH).obstacle()).contains("uploads that overlap");
        assertThat(two.read().kind()).isEqualTo(Kind.UNTRIED);
    }

    @Test
    void aStoreThatRefusesEveryCreationFailsTheTrial() {
        store.repeatsRequests = true;

        assertThatThrownBy(one.creations::run).hasMessageContaining("exists already");
        assertThatThrownBy(one.creations::race).hasMessageContaining("exists already");
        assertThatThrownBy(one.creations::write).hasMessageContaining("exists already");
        assertThat(store.files).isEmpty();
    }

    @Test
    void aLoneMemberLeavesAClaimInPlaceOfItsExpiredOne() throws Exception {
        arm(SERIES);
        assertThat(two.files().create(claim(2, -2))).isTrue();
        new WitnessMarker(two.wal).save(new WitnessStanding(1, 4, RELEASED, 0, LogPosition.START));
        store.files.remove(SERIES.record(2));
        assertThat(one.files().create(claim(2, 1))).isTrue();

        assertThat(two.read(SERIES, Contact.ALONE).record())
                .isEqualTo(claim(2, 1).detached());
        assertThat(one.read()).isEqualTo(claim(2, 1));
    }

    @Test
    void theFilesOfRelease060AreUnderstood() throws Exception {
        store.files.put(SERIES.trial(0, -2, "trial"), "trial\n".getBytes(US_ASCII));
        assertThat(one.read(SERIES, Contact.BOTH).record().kind()).isEqualTo(Kind.UNTRIED);
        store.files.put(SERIES.trial(0, -2, "seen"), "trial\n".getBytes(US_ASCII));
        assertThat(one.read(SERIES, Contact.BOTH).record().kind()).isEqualTo(Kind.TRIED);

        store.put(1, "BOTH 0 7 3 5f\n");
        store.put(2, "ONE fffffffffffffffe 7 3 a1\n");

        assertThat(one.read()).isEqualTo(claim(2, -2));
        assertThat(two.read()).isEqualTo(claim(2, -2));
    }

    @Test
    void theMarkerOfAnotherWalIsIgnored() throws Exception {
        WitnessStanding standing = new WitnessStanding(-2, 4, RELEASED, 5, new LogPosition(1, 2));
        one.wal.addId("a");
        new WitnessMarker(one.wal).save(standing);
        assertThat(new WitnessMarker(one.wal).standing()).isEqualTo(standing);

        one.wal.addId("b");
        assertThat(new WitnessMarker(one.wal).standing()).isEqualTo(WitnessStanding.NONE);
    }

    @Test
    void aRestoredClusterSuspendsOthersOnceAndKeepsWhatTheirRecordsSay() throws Exception {
        Series own = Series.of("witness_11_", 1, 2, 0);
        FormerSeries former = new FormerSeries(two.records);
        Map<String, byte[]> share = store.unmount();
        assertThat(former.suspendOtherClusters("witness_11_")).isFalse();
        assertThat(former.suspendOtherClusters("witness_11_")).isFalse();
        store.files = share;
        assertThat(one.records.create(claim(1, 1))).isTrue();
        assertThat(two.records.create(WitnessRecord.of(own.prefix(), 1, Kind.BOTH)))
                .isTrue();

        assertThat(former.suspendOtherClusters("witness_11_")).isTrue();

        assertThat(one.read()).isEqualTo(new WitnessRecord(SERIES.prefix(), 2, Kind.SUSPENDED, 1, RELEASED));
        assertThat(two.read(own, Contact.NONE).record().kind()).isEqualTo(Kind.BOTH);

        assertThat(one.files().create(claim(3, 1))).isTrue();
        assertThat(former.suspendOtherClusters("witness_11_")).isTrue();

        assertThat(one.read()).isEqualTo(claim(3, 1));
    }

    @Test
    void aRestoredClusterThatFoundNoOtherDoesNotSuspendItsSuccessor() throws Exception {
        FormerSeries former = new FormerSeries(two.records);
        assertThat(former.suspendOtherClusters("witness_11_")).isFalse();
        arm(SERIES);

        assertThat(former.suspendOtherClusters("witness_11_")).isTrue();

        assertThat(one.read().namesBoth()).isTrue();
    }

    @Test
    void aDamagedRecordNamesNobodyAndCanBeFollowedAfterATrial() throws Exception {
        store.put(3, "?");

        assertThat(afterTrial(two).record()).isEqualTo(WitnessRecord.of(SERIES.prefix(), 3, Kind.TRIED));
    }

    @Test
    void aRecordWithALostKeyCanBeFollowedAfterATrial() throws Exception {
        store.files.put(SERIES.record(arm(SERIES)), OTHER_KEY);

        assertThat(afterTrial(two).record()).isEqualTo(WitnessRecord.of(SERIES.prefix(), 1, Kind.TRIED));
    }
}
