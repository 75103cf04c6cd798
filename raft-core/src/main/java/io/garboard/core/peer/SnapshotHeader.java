package io.garboard.core.peer;

/**
 * Describes an offered snapshot. Sent before the snapshot's data.
 *
 * @param leaderTerm the sender's term
 * @param index the last entry that the snapshot includes; {@code term} is that entry's term
 * @param fileId unique even among files of the same index, since a transfer can resume only with the same file
 * @param sizeBytes the size of the whole file
 */
public record SnapshotHeader(long leaderTerm, long index, long term, long fileId, long sizeBytes) {

    public SnapshotHeader {
        if (index < 0 || sizeBytes < 0) {
            throw new IllegalArgumentException("index: " + index + ", sizeBytes: " + sizeBytes + " (expected: >= 0)");
        }
    }
}
