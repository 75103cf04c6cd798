/**
 * The compatibility kit that every key encryption service must pass.
 *
 * <p>Extend {@link io.garboard.tck.encryption.KeyEncryptionServiceTck} in your tests, and give it a
 * {@link io.garboard.tck.encryption.KeyServiceFixture}. The rules are numbered, with one class per group: 1xx wrapping,
 * 2xx rotation, 3xx options, 4xx threads and timeouts, 5xx outages and closing, 6xx secrecy.
 */
@NullMarked
package io.garboard.tck.encryption;

import org.jspecify.annotations.NullMarked;
