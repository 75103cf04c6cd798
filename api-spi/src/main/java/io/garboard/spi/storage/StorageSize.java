package io.garboard.spi.storage;

/**
 * A backend's disk usage.
 *
 * @param allocatedBytes the disk space of the data files, etcd's {@code db_total_size}. It grows on demand, and shrinks
 *     only through {@link StateMachineStorage#reclaimSpace} or a rewrite. Address space that is reserved but not
 *     allocated on disk does not count
 * @param inUseBytes the allocated bytes that hold live data and the backend's metadata, etcd's
 *     {@code db_total_size_in_use}. It falls when rows are deleted
 */
public record StorageSize(long allocatedBytes, long inUseBytes) {}
