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
 * An S3 server on loopback that stores one bucket as files in a directory. It can be stopped, and restarted at the same
 * address with the same data. Confined to one thread.
 */
public final class S3TestServer implements AutoCloseable {

    public static final String BUCKET = "backups";

    public static final String ACCESS_KEY = "test-access";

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

    /** Starts a server that uses plain HTTP. */
    public static S3TestServer start(Path directory) throws IOException {
        return started(new S3TestServer(directory, null, ""));
    }

    /** Starts a server that uses HTTPS, with the key and certificate from a PKCS#12 file. */
    public static S3TestServer startTls(Path directory, Path keyStore, String password) throws IOException {
        return started(new S3TestServer(directory, keyStore, password));
    }

    private static S3TestServer started(S3TestServer server) throws IOException {
        Files.createDirectories(server.bucket());
        server.start();
        return server;
    }

    /** Returns the directory that holds the bucket's objects. */
    public Path bucket() {
        return directory.resolve(BUCKET);
    }

    public URI endpoint() {
        return URI.create((keyStore == null ? "http" : "https") + "://127.0.0.1:" + port);
    }

    /** Starts the server again after {@link #stop}, on the same port. */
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
            throw new IOException("cannot start the S3 server: " + e, e);
        }
        port = keyStore == null ? started.getPort() : started.getSecurePort();
        proxy = started;
    }

    /** Stops the server, and keeps its data. */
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
