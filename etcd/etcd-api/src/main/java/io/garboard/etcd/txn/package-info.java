/** Hand-written helpers that build etcd's protobuf messages. */
@NullMarked
package io.garboard.etcd.txn;

import org.jspecify.annotations.NullMarked;
