/** Wipeable keys and buffers, and AES-GCM key wrapping for key services that use an AES key directly. */
@NullMarked
package io.garboard.encryption.aead;

import org.jspecify.annotations.NullMarked;
