package io.garboard.core.member.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.Exclusion;
import io.garboard.core.datadir.Markers;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.storage.BatchRows;
import io.garboard.core.wal.FaultDisk;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a member records beside its WAL outlives a crash that sets the engine back. */
class WalMarkersTest {

    private final FaultDisk disk = new FaultDisk();
    private final Markers.Wal markers = new Markers.Wal(disk, Path.of("/wal"));

    @ParameterizedTest
    @EnumSource
    void anExclusionStopsTheNextStart(Exclusion exclusion) throws IOException {
        exclusion.record(markers, 7);
        disk.crash(new SplittableRandom(1));

        assertThatThrownBy(() -> Exclusion.check(markers, 7)).isInstanceOf(Exclusion.ExcludedException.class);
        assertThat(markers.exclusion(8)).isNull();
    }

    @Test
    void aPeersFirstStartIsRemembered() throws IOException {
        ClusterMembership cluster = noMembers();
        cluster.put(new ClusterMember(2, "m2", List.of("http://m2:2380"), List.of("http://m2:2379"), false));
        cluster.put(new ClusterMember(3, "", List.of("http://m3:2380"), List.of(), false));
        new HandshakeState(markers, cluster).record();
        disk.crash(new SplittableRandom(1));

        HandshakeState restarted = new HandshakeState(markers, noMembers());
        assertThat(restarted.isStarted(2)).isTrue();
        assertThat(restarted.isStarted(3)).isFalse();
    }

    private static ClusterMembership noMembers() {
        return new ClusterMembership(new BatchRows(new WriteBatch()), 1);
    }
}
