package io.garboard.encryption.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import io.garboard.spi.encryption.KeyEncryptionService;
import io.garboard.spi.encryption.KeyEncryptionServiceProvider;
import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.encryption.KeyServiceStatus;
import io.garboard.spi.encryption.WrappedKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
final class TimedKeyServiceTest {

    private static final byte[] BYTES = {1};
    private static final WrappedKey WRAPPED = new WrappedKey("k1", BYTES);

    /** Blocks until it is closed, and ignores interrupts. */
    private static final class HangingService implements KeyEncryptionService {

        private final CompletableFuture<WrappedKey> released = new CompletableFuture<>();

        @Override
        public WrappedKey wrap(byte[] secret, byte[] context) {
            return released.join();
        }

        @Override
        public byte[] unwrap(WrappedKey wrapped, byte[] context) {
            return released.join().bytes();
        }

        @Override
        public KeyServiceStatus check() {
            return new KeyServiceStatus(released.join().keyId(), "");
        }

        @Override
        public void close() {
            released.complete(WRAPPED);
        }
    }

    @Test
    void everyCallThatHangsFailsAsUnavailable() {
        try (KeyEncryptionService service = new TimedKeyService(new HangingService(), "hsm", Duration.ofMillis(20))) {
            List<Callable<?>> calls = List.of(
                    service::check,
                    () -> service.wrap(BYTES, BYTES),
                    () -> service.unwrap(WRAPPED, BYTES),
                    () -> service.rewrap(WRAPPED, BYTES));
            for (Callable<?> call : calls) {
                assertThatThrownBy(call::call)
                        .hasMessageContainingAll("key service 'hsm'", "timed out after 20 ms")
                        .isInstanceOfSatisfying(
                                KeyServiceException.class,
                                e -> assertThat(e.kind()).isEqualTo(KeyServiceException.Kind.UNAVAILABLE));
            }
        }
    }

    @Test
    void theCatalogAddsTheDeadline(@TempDir Path directory) throws Exception {
        KeyServiceSettings settings = new KeyServiceSettings(
                "local", Map.of("keyFile", directory.resolve("keys").toString()), Duration.ofSeconds(3));
        try (KeyEncryptionService service = new KeyServiceCatalog(
                        Lists.newArrayList(ServiceLoader.load(KeyEncryptionServiceProvider.class)))
                .open(settings)) {
            assertThat(service).isInstanceOf(TimedKeyService.class);
        }
    }
}
