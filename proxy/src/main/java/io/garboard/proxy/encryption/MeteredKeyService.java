package io.garboard.proxy.encryption;

import io.garboard.spi.encryption.KeyEncryptionService;
import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.encryption.KeyServiceStatus;
import io.garboard.spi.encryption.WrappedKey;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Wraps a key service, and records the duration and outcome of its calls. Thread-safe. */
public final class MeteredKeyService implements KeyEncryptionService {

    private final KeyEncryptionService service;
    private final MeterRegistry registry;
    private final String provider;

    /** Wraps {@code service}, and labels its metrics with the name of its {@code provider}. */
    public MeteredKeyService(KeyEncryptionService service, MeterRegistry registry, String provider) {
        this.service = service;
        this.registry = registry;
        this.provider = provider;
    }

    @Override
    public WrappedKey wrap(byte[] secret, byte[] context) throws KeyServiceException {
        return metered("wrap", () -> service.wrap(secret, context));
    }

    @Override
    public byte[] unwrap(WrappedKey wrapped, byte[] context) throws KeyServiceException {
        return metered("unwrap", () -> service.unwrap(wrapped, context));
    }

    @Override
    public WrappedKey rewrap(WrappedKey wrapped, byte[] context) throws KeyServiceException {
        return metered("rewrap", () -> service.rewrap(wrapped, context));
    }

    @Override
    public KeyServiceStatus check() throws KeyServiceException {
        return metered("check", service::check);
    }

    @Override
    public String expiryWarning() {
        return service.expiryWarning();
    }

    @Override
    public void close() {
        service.close();
    }

    private interface Call<T> {
        T call() throws KeyServiceException;
    }

    private <T> T metered(String operation, Call<T> call) throws KeyServiceException {
        long started = System.nanoTime();
        try {
            T result = call.call();
            count(operation, "ok", started);
            return result;
        } catch (KeyServiceException e) {
            count(operation, e.kind().name().toLowerCase(Locale.ROOT), started);
            throw e;
        }
    }

    private void count(String operation, String outcome, long startedNanos) {
        Timer.builder("garboard_encryption_key_service_call_duration_seconds")
                .tags("provider", provider, "operation", operation, "outcome", outcome)
                .description("Duration of calls to the key service.")
                .register(registry)
                .record(System.nanoTime() - startedNanos, TimeUnit.NANOSECONDS);
    }
}
