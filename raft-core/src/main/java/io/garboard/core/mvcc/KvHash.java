package io.garboard.core.mvcc;

/**
 * A hash of the key space, computed with etcd's algorithm.
 *
 * @param hash the CRC, as an unsigned 32-bit number
 * @param compactRevision the compacted revision, or the previous one for a compaction's own hash; -1 if there was none
 * @param revision the last revision that the hash covers
 */
public record KvHash(int hash, long compactRevision, long revision) {}
