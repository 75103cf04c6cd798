package io.garboard.core.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import io.garboard.spi.storage.WriteBatch;
import org.junit.jupiter.api.Test;

final class DirectCommitsTest {

    private static final byte[] ROW = {1};

    private int attempts;

    private StateMachineStorage failing(Kind kind, int failuresPerCommit) {
        return new ForwardingStorage(new InMemoryStorage()) {
            @Override
            public void commit(WriteBatch batch) throws StorageException {
                if (++attempts % (failuresPerCommit + 1) != 0) {
                    throw new StorageException(kind, "refused");
                }
                super.commit(batch);
            }
        };
    }

    private static void load(StateMachineStorage backend) throws Exception {
        BackendLoader loader = new BackendLoader(backend, Runnable::run);
        loader.put(Tables.META, ROW, ROW);
        loader.finish();
    }

    @Test
    void aBackendIsCreatedAndLoadedDespiteTransientFailures() throws Exception {
        StateMachineStorage backend = VerifiedStorage.of(failing(Kind.TRANSIENT, 2));
        load(backend);
        try (ReadView view = backend.openReadView()) {
            assertThat(view.get(Tables.META, ROW)).isEqualTo(ROW);
        }
    }

    @Test
    void aFullDiskIsNotRetried() {
        assertThatThrownBy(() -> load(failing(Kind.FULL, 1))).hasMessage("refused");
        assertThat(attempts).isOne();
    }
}
