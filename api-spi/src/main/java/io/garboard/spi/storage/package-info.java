/**
 * The storage SPI. A plug-in implements it to keep Garboard's state in an embedded database of its choice.
 *
 * <p>{@link java.util.ServiceLoader} finds a {@link io.garboard.spi.storage.StateMachineStorageProvider}, which opens a
 * {@link io.garboard.spi.storage.StateMachineStorage}. A backend only stores ordered keys and their values. Garboard
 * implements MVCC, leases, watches and consensus on top of it. The kit in module {@code backend-tck} tests this
 * contract.
 */
@NullMarked
package io.garboard.spi.storage;

import org.jspecify.annotations.NullMarked;
