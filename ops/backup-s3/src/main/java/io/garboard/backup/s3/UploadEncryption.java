package io.garboard.backup.s3;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The server-side encryption that each upload asks for. A null value selects the bucket's default. */
record UploadEncryption(
        @Nullable String algorithm, @Nullable String kmsKeyId) {

    static final String ALGORITHM = "serverSideEncryption";
    static final String KMS_KEY_ID = "kmsKeyId";

    private static final String KMS = "aws:kms";
    private static final List<String> ALGORITHMS = List.of("AES256", KMS, "aws:kms:dsse");

    static UploadEncryption of(Map<String, String> options) throws IOException {
        String algorithm = options.getOrDefault(ALGORITHM, "");
        String key = options.getOrDefault(KMS_KEY_ID, "");
        if (algorithm.isEmpty()) {
            return key.isEmpty() ? new UploadEncryption(null, null) : new UploadEncryption(KMS, key);
        }
        if (!ALGORITHMS.contains(algorithm)) {
            throw new IOException(
                    ALGORITHM + ": '" + algorithm + "' (expected: one of " + String.join(", ", ALGORITHMS) + ")");
        }
        if (!key.isEmpty() && !algorithm.startsWith(KMS)) {
            throw new IOException(
                    algorithm + " uses no KMS key: remove " + KMS_KEY_ID + ", or set " + ALGORITHM + " to " + KMS);
        }
        return new UploadEncryption(algorithm, key.isEmpty() ? null : key);
    }
}
