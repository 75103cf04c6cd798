/** Parses the {@code --encryption-config} file: see {@link io.garboard.encryption.config.EncryptionConfigFile}. */
@NullMarked
package io.garboard.encryption.config;

import org.jspecify.annotations.NullMarked;
