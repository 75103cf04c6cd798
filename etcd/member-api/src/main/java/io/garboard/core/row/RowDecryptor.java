package io.garboard.core.row;

import io.garboard.core.error.EtcdError;

/**
 * Decrypts stored rows for hashing, so that hashes do not depend on how the rows are encrypted. Called from any thread,
 * for every row that is hashed; must not block.
 */
@FunctionalInterface
public interface RowDecryptor {

    RowDecryptor IDENTITY = row -> row;

    /**
     * Returns the row with its value decrypted, or the row itself if it is not encrypted.
     *
     * @param row an encoded {@code mvccpb.KeyValue}, which must not be modified
     * @throws UnreadableRowException if the value cannot be decrypted, temporarily or permanently
     */
    byte[] plain(byte[] row) throws UnreadableRowException;

    public final class UnreadableRowException extends Exception {

        private static final long serialVersionUID = 1;

        private final EtcdError error;

        /** @param error the error that the hash request fails with */
        public UnreadableRowException(EtcdError error, String message) {
            super(message, null, false, false);
            this.error = error;
        }

        public EtcdError error() {
            return error;
        }
    }
}
