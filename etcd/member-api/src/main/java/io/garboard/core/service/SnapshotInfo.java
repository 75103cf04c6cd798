package io.garboard.core.service;

import com.google.protobuf.ByteString;
import io.garboard.core.command.BackupLineage;
import io.garboard.core.command.EncryptionState;

/**
 * The metadata of a snapshot.
 *
 * @param index the index of the last Raft entry that the snapshot includes
 * @param digest a digest of the state that changes without a revision, such as users, leases, alarms, compaction and
 *     keyring
 */
public record SnapshotInfo(long index, ByteString digest, EncryptionState encryption, BackupLineage lineage) {}
