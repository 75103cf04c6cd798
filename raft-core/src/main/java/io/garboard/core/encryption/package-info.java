/**
 * The replicated encryption state: which values must be encrypted, and how far the re-encryption of stored rows has
 * progressed. This package uses no keys or ciphers; it recognizes a ciphertext by its prefix.
 */
@NullMarked
package io.garboard.core.encryption;

import org.jspecify.annotations.NullMarked;
