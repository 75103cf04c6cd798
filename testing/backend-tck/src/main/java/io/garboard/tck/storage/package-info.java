/**
 * The compatibility kit that every storage backend must pass.
 *
 * <p>Extend {@link io.garboard.tck.storage.StateMachineStorageTck} in your tests. The rules are numbered by group: 1xx
 * order, keys and values, 2xx batches, 3xx read views, 4xx threads, 5xx opening, options and tables, 6xx durability and
 * crashes, 8xx space, 9xx corruption, closing and random operations.
 */
@NullMarked
package io.garboard.tck.storage;

import org.jspecify.annotations.NullMarked;
