package io.garboard.core.mvcc;

/**
 * A hash of the key space, equal to etcd's for the same history.
 *
 * @param hash the CRC, as an unsigned 32-bit number
 * @param compactRevision the compacted revision when the hash was computed; -1 if there was none
 * @param revision the last revision that the hash covers
 */
public record KvHash(int hash, long compactRevision, long revision) {}
