/** Writes snapshots in etcd's file format, for clients and for backups. */
@NullMarked
package io.garboard.core.backup;

import org.jspecify.annotations.NullMarked;
