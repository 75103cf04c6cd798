package io.garboard.encryption.vault;

import static io.garboard.spi.encryption.KeyServiceException.Kind.REFUSED;
import static io.garboard.spi.encryption.KeyServiceException.Kind.UNAVAILABLE;

import io.garboard.config.CaFile;
import io.garboard.core.task.ProcessThreads;
import io.garboard.spi.encryption.KeyServiceException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A blocking client for Vault's HTTP API. The timeout includes reading the response body. Thread-safe.
 *
 * <p>The CA file is read on the first call, so a file that does not exist yet does not prevent startup.
 */
final class VaultClient {

    /** Runs the HTTP client's tasks. It is separate from the shared pool, whose threads block on these tasks. */
    private static final Executor HTTP_THREADS = ProcessThreads.pool("vault-http", Integer.MAX_VALUE);

    interface Tokens {
        /** Returns the Vault token, or an empty string to send none. */
        String read() throws KeyServiceException;

        /** Called when Vault has refused a token. Returns whether {@link #read} can get a new one. */
        default boolean discard(String refused) {
            return false;
        }
    }

    private final URI address;
    private final Optional<String> namespace;
    private final Tokens token;
    private final Optional<Path> caFile;
    private final long timeoutMillis;

    /** Guarded by this. */
    private @Nullable HttpClient client;

    VaultClient(URI address, Optional<String> namespace, Tokens token, Optional<Path> caFile, long timeoutMillis) {
        this.address = address;
        this.namespace = namespace;
        this.token = token;
        this.caFile = caFile;
        this.timeoutMillis = timeoutMillis;
    }

    VaultClient with(Tokens other) {
        return new VaultClient(address, namespace, other, caFile, timeoutMillis);
    }

    String name() {
        return "Vault at " + address
                + namespace.map(name -> ", namespace " + name).orElse("");
    }

    /** Sends a GET, and returns the response whatever its status. The caller must wipe a body that holds secrets. */
    HttpResponse<byte[]> get(String path) throws KeyServiceException {
        return send(path, HttpRequest.newBuilder().GET());
    }

    HttpResponse<byte[]> post(String path, byte[] body) throws KeyServiceException {
        return send(
                path,
                HttpRequest.newBuilder()
                        .header("Content-Type", "application/json")
                        .POST(BodyPublishers.ofByteArray(body)));
    }

    private HttpResponse<byte[]> send(String path, HttpRequest.Builder request) throws KeyServiceException {
        String first = token.read();
        HttpResponse<byte[]> response = send(path, request.copy(), first);
        return response.statusCode() == 403 && token.discard(first) ? send(path, request, token.read()) : response;
    }

    private HttpResponse<byte[]> send(String path, HttpRequest.Builder request, String credential)
            throws KeyServiceException {
        request.uri(address.resolve("/v1/" + path))
                .timeout(Duration.ofMillis(timeoutMillis))
                .header("X-Vault-Request", "true");
        if (!credential.isEmpty()) {
            request.header("X-Vault-Token", credential);
        }
        namespace.ifPresent(name -> request.header("X-Vault-Namespace", name));
        CompletableFuture<HttpResponse<byte[]>> pending =
                client().sendAsync(request.build(), BodyHandlers.ofByteArray());
        try {
            return pending.get(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new KeyServiceException(
                    UNAVAILABLE, name() + " is unreachable: " + CaFile.advice(e) + e.getCause(), e);
        } catch (TimeoutException e) {
            throw new KeyServiceException(UNAVAILABLE, name() + " timed out after " + timeoutMillis + " ms", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new KeyServiceException(UNAVAILABLE, "interrupted while waiting for " + name(), e);
        } finally {
            pending.cancel(true);
        }
    }

    private synchronized HttpClient client() throws KeyServiceException {
        HttpClient present = client;
        if (present == null) {
            HttpClient.Builder builder = HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    // With the default executor, one failure to start a thread breaks the client permanently. The
                    // FutureTask keeps a task's failure from halting the process: the request times out instead.
                    .executor(task -> HTTP_THREADS.execute(new FutureTask<>(task, true)))
                    // A standby Vault node redirects clients to the active node.
                    .followRedirects(HttpClient.Redirect.NORMAL)
                    .connectTimeout(Duration.ofMillis(timeoutMillis));
            if (caFile.isPresent()) {
                builder.sslContext(trusting(caFile.get()));
            }
            present = builder.build();
            client = present;
        }
        return present;
    }

    private static SSLContext trusting(Path caFile) throws KeyServiceException {
        try {
            return CaFile.context(caFile);
        } catch (IOException e) {
            throw new KeyServiceException(UNAVAILABLE, "cannot read Vault's certificates from " + caFile + ": " + e, e);
        } catch (GeneralSecurityException e) {
            throw new KeyServiceException(REFUSED, "cannot use the certificates in " + caFile + ": " + e, e);
        }
    }
}
