package io.garboard.core.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.core.storage.BatchRows;
import io.garboard.core.storage.InMemoryStorage;
import io.garboard.core.storage.RowWriter;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.WriteBatch;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ClusterMembershipTest {

    private final InMemoryStorage backend = new InMemoryStorage();
    private final WriteBatch batch = new WriteBatch();
    private final RowWriter rows = new BatchRows(batch);

    private ClusterMembership reopened(int knownFormat) throws StorageException {
        backend.commit(batch);
        batch.clear();
        ClusterMembership members = new ClusterMembership(rows, knownFormat);
        try (ReadView view = backend.openReadView()) {
            members.load(view);
        }
        return members;
    }

    @Test
    void theAgreedFormatIsKeptAndNeverFalls() throws StorageException {
        ClusterMembership members = reopened(3);
        assertThat(members.commandFormat()).isEqualTo(1);
        members.agree("3.7.0", 0);
        assertThat(reopened(1).commandFormat()).isEqualTo(1);
        members.agree("3.7.0", 3);
        members.agree("3.8.0", 2);
        assertThat(members.commandFormat()).isEqualTo(3);
        assertThat(reopened(4).commandFormat()).isEqualTo(3);
        assertThat(reopened(4).clusterVersion()).isEqualTo("3.8.0");
    }

    @Test
    void aDowngradeIsKeptAsEtcdKeepsIt() throws StorageException {
        reopened(1).downgrade("3.6.0");
        assertThat(reopened(1).downgradeTarget()).isEqualTo("3.6.0");
        assertThat(row("downgrade")).isEqualTo("{\"target-version\":\"3.6.0\",\"enabled\":true}");
        reopened(1).downgrade("");
        assertThat(reopened(1).downgradeTarget()).isEmpty();
        assertThat(row("downgrade")).isEqualTo("{\"target-version\":\"\",\"enabled\":false}");
    }

    private String row(String key) throws StorageException {
        try (ReadView view = backend.openReadView()) {
            byte[] row = view.get(Tables.CLUSTER, key.getBytes(StandardCharsets.US_ASCII));
            return new String(Objects.requireNonNull(row), StandardCharsets.US_ASCII);
        }
    }

    @Test
    void aReleaseThatDoesNotKnowTheAgreedFormatSaysWhichToStart() throws StorageException {
        ClusterMembership old = reopened(2);
        assertThatThrownBy(() -> old.agree("3.7.0", 3))
                .hasMessageContaining("start the release that the other members run");
        reopened(3).agree("3.7.0", 3);
        assertThatThrownBy(() -> reopened(2))
                .isInstanceOfSatisfying(
                        StorageException.class,
                        refusal -> assertThat(refusal.kind()).isEqualTo(StorageException.Kind.REFUSED))
                .hasMessageContaining("command format 3, but this release supports formats up to 2");
    }
}
