package io.garboard.encryption.config;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Selects a key service's provider, and holds the settings for opening the service.
 *
 * @param options the provider's options by name, as written in the configuration
 * @param timeout the timeout of one call
 * @param previous the services that this one replaces, which are kept for unwrapping
 */
public record KeyServiceSettings(
        String provider, Map<String, String> options, Duration timeout, List<KeyServiceSettings> previous) {

    public KeyServiceSettings {
        options = Map.copyOf(options);
    }

    public KeyServiceSettings(String provider, Map<String, String> options, Duration timeout) {
        this(provider, options, timeout, List.of());
    }
}
