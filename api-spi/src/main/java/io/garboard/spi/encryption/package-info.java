/**
 * The key encryption SPI. A plug-in implements it to wrap Garboard's data keys with a key service of its choice, such
 * as an HSM, a cloud KMS or a file.
 *
 * <p>{@link java.util.ServiceLoader} finds a {@link io.garboard.spi.encryption.KeyEncryptionServiceProvider}, which
 * opens a {@link io.garboard.spi.encryption.KeyEncryptionService}. The service only wraps and unwraps small secrets,
 * and reports its current key. Garboard implements envelopes, keyrings, ciphers and rotation on top of it. The kit in
 * module {@code backend-tck}, package {@code io.garboard.tck.encryption}, tests this contract.
 */
@NullMarked
package io.garboard.spi.encryption;

import org.jspecify.annotations.NullMarked;
