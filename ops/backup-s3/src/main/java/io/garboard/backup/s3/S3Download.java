package io.garboard.backup.s3;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/** Reads an object, and resumes with a range request when the connection fails or ends early. */
final class S3Download extends InputStream {

    /** The retry limit. Any received byte resets the count, so that large downloads survive a flaky network. */
    private static final int RESUMES_MAX = 5;

    private final S3Store store;
    private final String key;
    private final @Nullable String etag;
    /** The object's size, or -1 if the server sent no Content-Length. */
    private final long sizeBytes;

    private ResponseInputStream<GetObjectResponse> content;
    private long position;
    private boolean closed;

    S3Download(S3Store store, String key) throws IOException {
        this.store = store;
        this.key = key;
        this.content = store.call(
                key + " cannot be read",
                client -> client.getObject(
                        request -> request.bucket(store.bucket()).key(key)));
        this.etag = content.response().eTag();
        this.sizeBytes = Objects.requireNonNullElse(content.response().contentLength(), -1L);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (closed) {
            throw new IOException(errorPrefix() + "the stream is closed");
        }
        if (length == 0) {
            return 0;
        }
        for (int resumes = 0; ; resumes++) {
            try {
                int count = content.read(bytes, offset, length);
                if (count < 0 && position < sizeBytes) {
                    throw new EOFException("the response ended before byte " + sizeBytes);
                }
                position += Math.max(0, count);
                return count;
            } catch (IOException | SdkException e) {
                close();
                if (resumes == RESUMES_MAX || Thread.currentThread().isInterrupted()) {
                    throw new IOException(errorPrefix() + e + "; check the S3 server and the network", e);
                }
                resume();
            }
        }
    }

    private void resume() throws IOException {
        content = store.call(
                key + " cannot be resumed at byte " + position,
                client -> client.getObject(request -> request.bucket(store.bucket())
                        .key(key)
                        .ifMatch(etag)
                        .range(position == 0 ? null : "bytes=" + position + "-")));
        if (!isRemainder(content.response())) {
            content.abort();
            throw new IOException(
                    errorPrefix() + "the object changed, or the server ignores range requests; try again");
        }
        closed = false;
    }

    /** Whether the response continues the download. A server or proxy may have ignored Range or If-Match. */
    private boolean isRemainder(GetObjectResponse response) {
        String range = response.contentRange();
        boolean atPosition = range != null
                ? range.startsWith("bytes " + position + "-")
                : position == 0 || Objects.equals(response.contentLength(), sizeBytes - position);
        return atPosition && Objects.equals(etag, response.eTag());
    }

    private String errorPrefix() {
        return "S3 bucket " + store.bucket() + ": the download of " + key + " stopped at byte " + position + ": ";
    }

    @Override
    public void close() throws IOException {
        closed = true;
        if (position == sizeBytes) {
            content.close();
        } else {
            // Abort, because close() would download the rest in order to reuse the connection.
            content.abort();
        }
    }
}
