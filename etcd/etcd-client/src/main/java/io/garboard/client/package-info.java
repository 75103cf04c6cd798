/**
 * An etcd cluster, or any that serves its API, in the place of the member: the second implementation of {@code
 * core.service}. Each event loop has connections of its own, so a request that comes in on one goes out on the same.
 */
@NullMarked
package io.garboard.client;

import org.jspecify.annotations.NullMarked;
