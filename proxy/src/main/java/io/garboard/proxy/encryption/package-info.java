/** The metrics of encryption and key services. Encryption itself is in {@code io.garboard.encryption}. */
@NullMarked
package io.garboard.proxy.encryption;

import org.jspecify.annotations.NullMarked;
