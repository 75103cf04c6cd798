package io.garboard.backup;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.BackupService;
import io.garboard.core.service.SnapshotInfo;
import io.garboard.core.service.SnapshotStream;
import io.garboard.etcd.rpc.SnapshotResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/** What a member has, or has had since a revision, read by a thread that waits for it. Confined to that. */
final class MemberState implements AutoCloseable {

    private static final int BUFFER_BYTES = 1 << 16;

    private final Semaphore ready = new Semaphore(0);
    private final SnapshotStream stream;
    private @Nullable SnapshotResponse first;

    private MemberState(BackupService member, long after) {
        stream = member.changesAfter(after, ready::release);
    }

    /**
     * Opens it, and waits until it begins.
     *
     * @param after 0 for everything
     * @throws IOException if the member gives none
     */
    static MemberState after(BackupService member, long after) throws IOException, InterruptedException {
        MemberState state = new MemberState(member, after);
        boolean done = false;
        try {
            state.first = state.next();
            done = true;
            return state;
        } finally {
            if (!done) {
                state.close();
            }
        }
    }

    /** Whether rows after that revision have been compacted: then there is nothing to write. */
    boolean isCompacted() {
        return first == null;
    }

    /** The last one in it. */
    long revision() {
        return stream.revision();
    }

    SnapshotInfo info() {
        return Objects.requireNonNull(stream.info());
    }

    /** Writes all of it, compressed, and returns the database's SHA-256, which is its last piece. */
    ByteString writeTo(OutputStream target) throws IOException, InterruptedException {
        GZIPOutputStream compressed = new FastGzip(target);
        ByteString last = ByteString.EMPTY;
        for (SnapshotResponse piece = first; piece != null; piece = next()) {
            last = piece.getBlob();
            last.writeTo(compressed);
        }
        compressed.finish();
        return last;
    }

    /** Null if there is no more, or if it has been compacted. */
    private @Nullable SnapshotResponse next() throws IOException, InterruptedException {
        while (true) {
            SnapshotResponse piece = stream.poll();
            EtcdError failure = stream.failure();
            if (piece != null || stream.isComplete() || failure == EtcdError.COMPACTED) {
                return piece;
            }
            if (failure != null) {
                throw new IOException("failed to take a snapshot of the member: " + failure.text());
            }
            // A large state is read once before its first piece is there.
            ready.acquire();
        }
    }

    @Override
    public void close() {
        stream.close();
    }

    /** At the default level, changes that compress slowly are compacted before they are saved. */
    private static final class FastGzip extends GZIPOutputStream {
        FastGzip(OutputStream target) throws IOException {
            super(target, BUFFER_BYTES);
            def.setLevel(Deflater.BEST_SPEED);
        }

        /** Frees zlib's memory, and leaves the target open. */
        @Override
        public void finish() throws IOException {
            super.finish();
            def.end();
        }
    }
}
