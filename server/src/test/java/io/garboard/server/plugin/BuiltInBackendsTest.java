package io.garboard.server.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.storage.EngineMarker;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StateMachineStorageProvider;
import io.garboard.spi.storage.StorageConfig;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageFiles;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/** What both built-in backends promise beyond the SPI. */
@ParameterizedClass
@CsvSource({"lmdb, 65000, map-size-bytes", "sqlite, 10000, max-size-bytes"})
class BuiltInBackendsTest {

    private static final Table META = new Table(0, "meta", Table.KeyOrder.ANY);

    @TempDir
    Path directory;

    private final String backend;
    private final int readersMax;
    private final String sizeOption;

    BuiltInBackendsTest(String backend, int readersMax, String sizeOption) {
        this.backend = backend;
        this.readersMax = readersMax;
        this.sizeOption = sizeOption;
    }

    @Test
    void moreViewsThanReadersAreTransientAndNameTheOption() throws StorageException {
        try (StateMachineStorage storage = open(directory, Map.of("max-readers", "8"))) {
            List<ReadView> views = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                views.add(storage.openReadView());
            }
            assertThatThrownBy(storage::openReadView)
                    .isInstanceOfSatisfying(
                            StorageException.class,
                            e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.TRANSIENT))
                    .hasMessageContaining("max-readers");
            views.remove(0).close();
            views.add(storage.openReadView());
            views.forEach(ReadView::close);
        }
    }

    @Test
    void dataWithoutItsMarkerIsRefused() throws StorageException, IOException {
        open(directory, Map.of()).close();
        Files.delete(directory.resolve(EngineMarker.FILE_NAME));
        assertThatThrownBy(() -> open(directory, Map.of()))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("no ENGINE marker");
    }

    /** The files are as a process leaves them that was killed after an fsync had failed. */
    @Test
    void theNextStartRepeatsAFailedFsync() throws StorageException, IOException {
        byte[] key = {1};
        Path left = Files.createDirectory(directory.resolve("left"));
        Path source = Files.createDirectory(directory.resolve("storage"));
        try (StateMachineStorage storage = open(source, Map.of())) {
            WriteBatch batch = new WriteBatch();
            batch.put(META, key, new byte[100_000]);
            storage.commit(batch);
            try (DirectoryStream<Path> files = Files.newDirectoryStream(source)) {
                for (Path file : files) {
                    Files.copy(file, left.resolve(file.getFileName()));
                }
            }
        }
        StorageFiles.noteFailedForce(left);
        try (StateMachineStorage storage = open(left, Map.of())) {
            storage.sync();
            assertThat(StorageFiles.hasFailedForce(left)).isFalse();
            try (ReadView view = storage.openReadView()) {
                assertThat(view.get(META, key)).hasSize(100_000);
            }
        }
    }

    @Test
    void anOptionOutOfRangeIsRefusedWithItsRange() {
        assertThatThrownBy(() -> open(directory, Map.of("max-readers", "7")))
                .isInstanceOf(StorageException.class)
                .hasMessage("backend option max-readers: '7' (expected: a whole number from 8 to %d)", readersMax);
        assertThatThrownBy(() -> open(directory, Map.of(sizeOption, "1000")))
                .isInstanceOf(StorageException.class)
                .hasMessage("backend option %s: '1000' (expected: 0, or at least 1048576)", sizeOption);
        assertThat(directory).isEmptyDirectory();
    }

    private StateMachineStorage open(Path directory, Map<String, String> options) throws StorageException {
        return ServiceLoader.load(StateMachineStorageProvider.class).stream()
                .map(ServiceLoader.Provider::get)
                .filter(provider -> provider.name().equals(backend))
                .findFirst()
                .orElseThrow()
                .open(new StorageConfig(directory, List.of(META), 1L << 30, options));
    }
}
