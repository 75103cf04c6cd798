package io.garboard.core.backup;

import io.garboard.bolt.BoltWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Splits a bbolt database into chunks as it is written, and computes its trailing SHA-256. Not thread-safe. */
final class PagePieces implements BoltWriter.Sink {

    /** Receives the chunks in order. */
    @FunctionalInterface
    interface Target {

        /** Takes ownership of the next chunk. */
        void take(ByteBuffer piece) throws IOException;
    }

    private final int pieceBytes;
    private final Target target;
    private final MessageDigest sha256 = sha256();
    private ByteBuffer piece;

    PagePieces(int pieceBytes, Target target) {
        this.pieceBytes = pieceBytes;
        this.target = target;
        this.piece = newPiece(pieceBytes);
    }

    static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    private static ByteBuffer newPiece(int sizeBytes) {
        return ByteBuffer.allocate(sizeBytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns a buffer with {@code sizeBytes} free. A request above the chunk size gets a chunk of its own. */
    @Override
    public ByteBuffer room(int sizeBytes) throws IOException {
        if (piece.remaining() < sizeBytes) {
            handOn();
            piece = newPiece(Math.max(sizeBytes, pieceBytes));
        }
        return piece;
    }

    private void handOn() throws IOException {
        if (piece.position() > 0) {
            piece.flip();
            sha256.update(piece.duplicate());
            target.take(piece);
        }
    }

    /** Emits the last chunk, and returns the SHA-256 of all chunks. */
    byte[] finish() throws IOException {
        handOn();
        return sha256.digest();
    }
}
