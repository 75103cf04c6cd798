/**
 * Keyrings: numbered data keys (epochs), each wrapped by a key service.
 *
 * <p>A {@link io.garboard.encryption.keyring.Keyring} is immutable, and each change returns a copy.
 * {@link io.garboard.encryption.keyring.KeyringEditor} makes the changes that need the key service.
 * {@link io.garboard.encryption.keyring.KeyringUnwrapper} keeps a keyring unwrapped through key service outages.
 */
@NullMarked
package io.garboard.encryption.keyring;

import org.jspecify.annotations.NullMarked;
