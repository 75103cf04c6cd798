package io.garboard.s3;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.nio2blob.FilesystemNio2BlobStore;
import org.jspecify.annotations.Nullable;

/**
 * Speaks S3 on loopback, and keeps one bucket in a directory: objects are files there. It can go away, and come back
 * under the same address with all that it had. Confined to one thread.
 */
public final class S3TestServer implements AutoCloseable {

    /** The name of the bucket. */
    public static final String BUCKET = "backups";

    /** Who may come in. */
    public static final String ACCESS_KEY = "test-access";

    /** With this. */
    public static final String SECRET_KEY = "test-secret";

    private final Path directory;
    private final @Nullable Path keyStore;
    private final String password;
    private int port;
    private @Nullable S3Proxy proxy;

    private S3TestServer(Path directory, @Nullable Path keyStore, String password) {
        this.directory = directory;
        this.keyStore = keyStore;
        this.password = password;
    }

    /** Starts one over HTTP. */
    public static S3TestServer start(Path directory) throws IOException {
        return started(new S3TestServer(directory, null, ""));
    }

    /** Starts one over HTTPS, with a key and its certificate from a PKCS#12 file. */
    public static S3TestServer startTls(Path directory, Path keyStore, String password) throws IOException {
        return started(new S3TestServer(directory, keyStore, password));
    }

    private static S3TestServer started(S3TestServer server) throws IOException {
        Files.createDirectories(server.bucket());
        server.start();
        return server;
    }

    /** Where the objects are. */
    public Path bucket() {
        return directory.resolve(BUCKET);
    }

    /** Where it is reached. */
    public URI endpoint() {
        return URI.create((keyStore == null ? "http" : "https") + "://127.0.0.1:" + port);
    }

    /** Comes back. */
    public void start() throws IOException {
        S3Proxy.Builder builder = S3Proxy.builder()
                .blobStore(new FilesystemNio2BlobStore(directory.toString()))
                .awsAuthentication(AuthenticationType.AWS_V4, ACCESS_KEY, SECRET_KEY)
                .ignoreUnknownHeaders(true)
                .stopTimeout(0);
        if (keyStore == null) {
            builder.endpoint(endpoint());
        } else {
            builder.secureEndpoint(endpoint()).keyStore(keyStore.toString(), password);
        }
        S3Proxy started = builder.build();
        try {
            started.start();
        } catch (Exception e) {
            throw new IOException("no S3 server: " + e, e);
        }
        port = keyStore == null ? started.getPort() : started.getSecurePort();
        proxy = started;
    }

    /** Goes away. */
    public void stop() {
        S3Proxy running = proxy;
        proxy = null;
        if (running != null) {
            try {
                running.stop();
            } catch (Exception e) {
                throw new IllegalStateException("the S3 server does not stop", e);
            }
        }
    }

    @Override
    public void close() {
        stop();
    }
}
