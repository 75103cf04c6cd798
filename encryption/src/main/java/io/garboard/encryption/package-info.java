/**
 * Envelope encryption of values. ADR 0011 describes the formats.
 *
 * <p>Starting points: {@link io.garboard.encryption.keyring.Keyring} holds the replicated, wrapped data keys, and
 * {@link io.garboard.encryption.keyring.UnwrappedKeyring} the unwrapped ones.
 * {@link io.garboard.encryption.cipher.ValueCipher} encrypts and decrypts values.
 * {@link io.garboard.encryption.member.MemberEncryption} adds encryption to a running member.
 */
@NullMarked
package io.garboard.encryption;

import org.jspecify.annotations.NullMarked;
