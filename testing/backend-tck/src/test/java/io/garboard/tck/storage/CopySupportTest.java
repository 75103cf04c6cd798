package io.garboard.tck.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StateMachineStorageProvider;
import io.garboard.spi.storage.StorageConfig;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageOption;
import io.garboard.spi.storage.StorageSize;
import io.garboard.spi.storage.WriteBatch;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CopySupportTest {

    @Test
    void theKitDetectsWhetherCopyToIsImplemented() {
        StateMachineStorageTck withoutCopy = new StateMachineStorageTck() {
            @Override
            protected StateMachineStorageProvider provider() {
                return new MinimalProvider();
            }

            @Override
            protected Fullness fullness() {
                return Fullness.never("it has no limit");
            }

            @Override
            protected boolean detectsBitFlips() {
                return true;
            }
        };

        assertThat(withoutCopy.supportsCopy()).isFalse();
        assertThat(new ReferenceStorageTest().supportsCopy()).isTrue();
    }

    private static final class MinimalProvider implements StateMachineStorageProvider {
        @Override
        public String name() {
            return "minimal";
        }

        @Override
        public List<StorageOption> options() {
            return List.of();
        }

        @Override
        public StateMachineStorage open(StorageConfig config) throws StorageException {
            return new MinimalStorage(new ReferenceProvider().open(config));
        }
    }

    private record MinimalStorage(StateMachineStorage rows) implements StateMachineStorage {
        @Override
        public void commit(WriteBatch batch) throws StorageException {
            rows.commit(batch);
        }

        @Override
        public void sync() throws StorageException {
            rows.sync();
        }

        @Override
        public ReadView openReadView() throws StorageException {
            return rows.openReadView();
        }

        @Override
        public StorageSize size() throws StorageException {
            return rows.size();
        }

        @Override
        public long reclaimSpace(long stepBytesMax) throws StorageException {
            return rows.reclaimSpace(stepBytesMax);
        }

        @Override
        public void close() throws StorageException {
            rows.close();
        }
    }
}
