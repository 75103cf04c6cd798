/** Shorthands for etcd's messages, written by hand. */
@NullMarked
package io.garboard.etcd.txn;

import org.jspecify.annotations.NullMarked;
