/** The live cluster, through the API that etcd has too. */
@NullMarked
package io.garboard.undelete.cluster;

import org.jspecify.annotations.NullMarked;
