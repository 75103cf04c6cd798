/** Reads snapshots, backup files and a stopped etcd's data, and restores them into a backend. */
@NullMarked
package io.garboard.core.restore;

import org.jspecify.annotations.NullMarked;
