/** A storage backend on RocksDB. */
@NullMarked
package com.example.garboard.rocksdb;

import org.jspecify.annotations.NullMarked;
