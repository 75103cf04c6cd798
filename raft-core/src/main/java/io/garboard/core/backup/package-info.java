/** Snapshots in etcd's file format: streaming them to clients, restoring them, and importing etcd's data. */
@NullMarked
package io.garboard.core.backup;

import org.jspecify.annotations.NullMarked;
