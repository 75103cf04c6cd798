/** Reads and writes the live cluster, using only the standard etcd API. */
@NullMarked
package io.garboard.undelete.cluster;

import org.jspecify.annotations.NullMarked;
