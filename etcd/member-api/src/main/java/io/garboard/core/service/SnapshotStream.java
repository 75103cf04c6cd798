package io.garboard.core.service;

import io.garboard.core.error.EtcdError;
import io.garboard.etcd.rpc.SnapshotResponse;
import org.jspecify.annotations.Nullable;

/**
 * Streams a snapshot in etcd's file format to one client. It uses little memory, because reading pauses while the
 * client does not take the chunks.
 */
public interface SnapshotStream {

    /** Returns a stream that has no chunks and has already failed with the given error. */
    static SnapshotStream refused(EtcdError refusal) {
        return new SnapshotStream() {
            @Override
            public @Nullable SnapshotResponse poll() {
                return null;
            }

            @Override
            public long revision() {
                return 0;
            }

            @Override
            public boolean isComplete() {
                return false;
            }

            @Override
            public EtcdError failure() {
                return refusal;
            }

            @Override
            public void close() {}
        };
    }

    /** Returns the next chunk, or null if none is ready or the stream has ended. Call from one thread at a time. */
    @Nullable
    SnapshotResponse poll();

    /** Returns the snapshot's last revision, or 0 if a remote member omits it. Valid once a chunk has been polled. */
    long revision();

    /** Returns the snapshot's metadata, or null before the first chunk is ready or if the member is remote. */
    default @Nullable SnapshotInfo info() {
        return null;
    }

    boolean isComplete();

    /** Returns the error that ended the stream early, or null if there is none. */
    @Nullable
    EtcdError failure();

    /** Stops the stream and releases its resources. Idempotent. */
    void close();
}
