package io.garboard.encryption.config;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A parsed encryption configuration file. Everything is validated except the values of the provider's own options,
 * which {@code KeyEncryptionServiceProvider.open} checks.
 *
 * @param keepUnwrappedKeys how long keys stay in memory after the key service was last healthy; empty for no limit
 * @param settings what is encrypted, and how
 */
public record EncryptionConfig(
        KeyServiceSettings keyService, Optional<Duration> keepUnwrappedKeys, EncryptionSettings settings) {
    /** Returns a warning if the data key rotation period is valid, but so short that it is probably a mistake. */
    public List<String> warnings() {
        Duration age = settings.rotateDekEvery();
        return age.isZero() || age.compareTo(Duration.ofHours(1)) >= 0
                ? List.of()
                : List.of(
                        "dataKeyRotation is less than an hour, and each rotation rewrites every encrypted value. The unit m is minutes: for three months, write 90d");
    }
}
