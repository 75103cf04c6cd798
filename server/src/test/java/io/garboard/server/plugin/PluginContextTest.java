package io.garboard.server.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StateMachineStorageProvider;
import io.garboard.spi.storage.StorageConfig;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.WriteBatch;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PluginContextTest {

    /** A method that is added to the SPI would otherwise run its default, and not the plug-in's. */
    @Test
    void theDelegatesCoverEveryMethod() throws Exception {
        for (Method method : ReadView.class.getDeclaredMethods()) {
            assertThat(PluginReadView.class.getDeclaredMethod(method.getName(), method.getParameterTypes()))
                    .isNotNull();
        }
        for (Method method : RowCursor.class.getDeclaredMethods()) {
            assertThat(PluginReadView.Cursor.class.getDeclaredMethod(method.getName(), method.getParameterTypes()))
                    .isNotNull();
        }
    }

    @Test
    void objectsReturnedByPluginAlsoRunWithItsClassLoader(@TempDir Path directory) throws Exception {
        ClassLoader host = Thread.currentThread().getContextClassLoader();
        ClassLoader plugin = new ClassLoader(host) {};
        StateMachineStorageProvider provider = new PluginContext(plugin)
                .wrap(
                        StateMachineStorageProvider.class,
                        ServiceLoader.load(StateMachineStorageProvider.class)
                                .findFirst()
                                .orElseThrow());
        StorageConfig config = new StorageConfig(directory, Tables.ALL, 1 << 20, Map.of());
        List<ClassLoader> seen = new ArrayList<>();
        try (StateMachineStorage storage = provider.open(config)) {
            WriteBatch batch = new WriteBatch();
            batch.put(Tables.META, new byte[1], new byte[1]);
            storage.commit(batch);
            try (ReadView view = storage.openReadView()) {
                view.get(Tables.META, new byte[1], size -> {
                    seen.add(Thread.currentThread().getContextClassLoader());
                    return ByteBuffer.allocate(size);
                });
                RowCursor cursor = view.scan(Tables.META, new byte[0], null);
                assertThat(cursor.next()).isTrue();
                cursor.value(size -> {
                    seen.add(Thread.currentThread().getContextClassLoader());
                    return ByteBuffer.allocate(size);
                });
            }
            assertThatThrownBy(() -> provider.open(config)).isInstanceOf(StorageException.class);
        }
        assertThat(seen).containsExactly(plugin, plugin);
        assertThat(Thread.currentThread().getContextClassLoader()).isSameAs(host);
    }
}
