package io.garboard.spi.encryption;

import java.util.List;

/**
 * Opens key encryption services of one type. {@link java.util.ServiceLoader} finds the provider through
 * {@code META-INF/services/io.garboard.spi.encryption.KeyEncryptionServiceProvider}. It needs a public no-argument
 * constructor that does nothing.
 */
public interface KeyEncryptionServiceProvider {

    /**
     * Returns the name that selects this provider ({@code provider: NAME}), matching {@code [a-z][a-z0-9-]{0,31}}. The
     * name is stored with every wrapped key, so it must never change.
     */
    String name();

    /** Returns the supported options. {@link #open} must refuse any other. */
    List<KeyServiceOption> options();

    /**
     * Validates the options and opens the service <em>without contacting it</em>. If the service is down or its files
     * do not exist yet, opening succeeds and later calls fail. A member can thus start while its key service is down,
     * but a configuration error stops it at once.
     *
     * @throws KeyServiceException REFUSED for an unknown or missing option, or an invalid value; a failed open must
     *     release all resources
     */
    KeyEncryptionService open(KeyServiceConfig config) throws KeyServiceException;
}
