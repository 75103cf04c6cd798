package io.garboard.core.witness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.WitnessRecord;
import io.garboard.core.raft.WitnessRecord.Kind;
import io.garboard.spi.backup.BackupStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class WitnessFilesTest {

    private static final Series SERIES = Series.of("witness_00_", 1, -2, 0);

    private static final byte[] OTHER_KEY = {};

    private final Store store = new Store();
    private final WitnessFiles one = files(store, 1);
    private final WitnessFiles two = files(store, -2);

    /** A store of a plug-in from before the witness. */
    private static class OldStore implements BackupStore {
        final TreeMap<String, byte[]> files = new TreeMap<>();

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

    private static final class Store extends OldStore {
        boolean overwrites;
        boolean repeatsRequests;

        @Override
        public boolean createExclusive(String name, byte[] content) {
            return (files.putIfAbsent(name, content) == null && !repeatsRequests) || overwrites;
        }
    }

    private static WitnessFiles files(BackupStore store, long id) {
        return new WitnessFiles(
                new WitnessStore(store, "", Throwable::getMessage), id, new SplittableRandom(id)::nextLong);
    }

    private static WitnessRecord claim(long number, long id) {
        return new WitnessRecord(SERIES.prefix(), number, Kind.ONE, id, new LogPosition(7, 3));
    }

    private WitnessFiles.Found afterTrial(WitnessFiles other) throws IOException {
        for (int i = 0; i < 3; i++) {
            one.read(SERIES, -2, "m2");
            other.read(SERIES, 1, "m1");
        }
        return one.read(SERIES, -2, "m2");
    }

    @Test
    void theTrialPassesInAStoreThatBothSee() throws Exception {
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
        assertThat(afterTrial(files(other, -2)).obstacle()).contains("trial file of m2", "the same store");

        // As with replication in one direction.
        store.files.putAll(other.files);
        assertThat(one.read(SERIES, -2, "m2").record().kind()).isEqualTo(Kind.UNTRIED);
    }

    @Test
    void aStoreThatOverwritesFailsTheTrial() throws Exception {
        store.overwrites = true;

        WitnessFiles.Found found = afterTrial(two);

        assertThat(found.record().kind()).isEqualTo(Kind.UNTRIED);
        assertThat(found.obstacle()).contains("If-None-Match");
    }

    @Test
    void aStoreWithoutTheOperationSaysSo() {
        assertThatThrownBy(() -> files(new OldStore(), 1).read(SERIES, -2, "m2"))
                .hasMessageContaining("cannot create a file exclusively");
    }

    @Test
    void aRepeatedRequestFindsItsOwnRecordButNoEarlierOne() throws Exception {
        store.repeatsRequests = true;

        assertThat(two.create(claim(1, -2))).isTrue();
        assertThat(two.create(claim(1, -2))).isFalse();
        assertThat(one.read(SERIES, -2, "m2").record()).isEqualTo(claim(1, -2));
    }

    @Test
    void theNameOfAnExpiredRecordWinsNothing() throws Exception {
        assertThat(two.create(claim(5, -2))).isTrue();

        assertThat(one.create(claim(4, 1))).isFalse();
    }

    @Test
    void aRestoredClusterSuspendsOthersOnceAndKeepsWhatTheirRecordsSay() throws Exception {
        String own = Series.of("witness_11_", 1, 2, 0).prefix();
        assertThat(one.create(claim(1, 1))).isTrue();
        assertThat(two.create(WitnessRecord.of(own, 1, Kind.BOTH))).isTrue();

        new FormerSeries(files(store, 3)).suspendOtherClusters("witness_11_");

        assertThat(one.read(SERIES, -2, "m2").record())
                .isEqualTo(new WitnessRecord(SERIES.prefix(), 2, Kind.SUSPENDED, 1, new LogPosition(7, 3)));
        assertThat(two.read(new Series(own), 1, "m1").record().kind()).isEqualTo(Kind.BOTH);

        assertThat(one.create(claim(3, 1))).isTrue();
        new FormerSeries(files(store, 3)).suspendOtherClusters("witness_11_");

        assertThat(one.read(SERIES, -2, "m2").record()).isEqualTo(claim(3, 1));
    }

    @Test
    void aDamagedRecordNamesNobodyAndCanBeFollowedAfterATrial() throws Exception {
        store.files.put(SERIES.record(3), new byte[] {1});

        assertThat(afterTrial(two).record()).isEqualTo(WitnessRecord.of(SERIES.prefix(), 3, Kind.TRIED));
    }
}
