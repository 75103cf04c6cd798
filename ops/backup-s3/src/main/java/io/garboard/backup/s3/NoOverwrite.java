package io.garboard.backup.s3;

import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Creates objects with {@code If-None-Match: *}, which an Amazon bucket that forbids overwriting demands. A server that
 * rejects the header gets the request again without it, and so do later requests. Thread-safe.
 */
final class NoOverwrite {

    /** The HTTP status codes for an object that exists. */
    static final Set<Integer> EXISTS = Set.of(304, 412);

    /** The HTTP status codes with which a server may reject the header. */
    private static final Set<Integer> REJECTIONS = Set.of(304, 400, 404, 412, 501);

    private volatile boolean isRejected;

    /**
     * Sends the request that creates an object. Returns null if the object exists already, which is as good as saved:
     * files of one name are equivalent.
     *
     * @param request sends the request with this value of the header, or without the header for null
     */
    <T> @Nullable T create(S3Client client, String bucket, String key, Function<@Nullable String, T> request) {
        S3Exception first = null;
        if (!isRejected) {
            try {
                return request.apply("*");
            } catch (S3Exception e) {
                if (EXISTS.contains(e.statusCode()) && exists(client, bucket, key)) {
                    return null;
                } else if (!REJECTIONS.contains(e.statusCode())) {
                    throw e;
                }
                first = e;
            }
        }
        // After a failure the header is tried again, since the server or its policy may have changed.
        isRejected = false;
        try {
            T response = request.apply(null);
            isRejected = true;
            return response;
        } catch (S3Exception e) {
            // A bucket that demands the header denies this request, whatever was wrong with the first.
            throw first != null && e.statusCode() == 403 ? first : e;
        }
    }

    private static boolean exists(S3Client client, String bucket, String key) {
        try {
            return client.headObject(request -> request.bucket(bucket).key(key)).eTag() != null;
        } catch (S3Exception e) {
            if (e.statusCode() == 404) {
                return false;
            }
            throw e;
        }
    }
}
