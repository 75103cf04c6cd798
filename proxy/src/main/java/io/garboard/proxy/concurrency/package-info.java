/**
 * etcd's locks and elections, built on plain keys: the oldest key under a name marks the owner. This package uses only
 * the services and permissions that the client could use itself.
 *
 * <p>Starting point: {@link io.garboard.proxy.concurrency.OwnershipExchange}.
 */
@NullMarked
package io.garboard.proxy.concurrency;

import org.jspecify.annotations.NullMarked;
