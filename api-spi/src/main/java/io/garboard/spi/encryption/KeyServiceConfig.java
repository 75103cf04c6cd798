package io.garboard.spi.encryption;

import java.util.Map;

/**
 * The configuration with which a provider opens a key service.
 *
 * @param options the operator's options, unvalidated; the provider refuses unknown names and invalid values
 * @param timeoutMillis the timeout of one call, at least 1
 */
public record KeyServiceConfig(Map<String, String> options, long timeoutMillis) {

    public KeyServiceConfig {
        options = Map.copyOf(options);
        if (timeoutMillis < 1) {
            throw new IllegalArgumentException("timeoutMillis: " + timeoutMillis + " (expected: >= 1)");
        }
    }
}
