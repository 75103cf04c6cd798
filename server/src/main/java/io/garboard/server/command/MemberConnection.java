package io.garboard.server.command;

import io.garboard.client.ListenUrl;
import io.garboard.client.MemberClient;
import io.garboard.client.UpstreamConfig;
import io.garboard.client.UpstreamConfig.User;
import io.garboard.proxy.tls.ClientTlsFiles;
import io.garboard.proxy.tls.TlsConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** How to reach a member, by the names of etcdctl's flags. */
final class MemberConnection {

    @Option(
            names = "--endpoints",
            paramLabel = "URL",
            description =
                    "A member's client URL; of several with commas between them, the first, or the one that can. By default"
                            + " 127.0.0.1:2379. Without a scheme, it is https if --cacert or --cert is given.")
    private String endpoints = "127.0.0.1:2379";

    @Option(names = "--cacert", paramLabel = "FILE", description = "CA certificates to verify the member by, PEM.")
    private @Nullable Path cacert;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            description = "Certificate to show, PEM. For keyring commands, its common name has to be among the"
                    + " administrators of the member's encryption config.")
    private @Nullable Path cert;

    @Option(names = "--key", paramLabel = "FILE", description = "The private key of that certificate, PEM.")
    private @Nullable Path key;

    @Option(names = "--user", paramLabel = "NAME[:PASSWORD]", description = "As which user, if authentication is on.")
    private @Nullable String user;

    @Option(
            names = "--password",
            interactive = true,
            arity = "0..1",
            defaultValue = "${env:ETCDCTL_PASSWORD}",
            paramLabel = "PASSWORD",
            description = "That user's password; asked for if none follows. By default that of ETCDCTL_PASSWORD.")
    private @Nullable String password;

    MemberClient open() throws IOException {
        return open(endpoints);
    }

    MemberClient open(String urls) throws IOException {
        String login = user;
        if (user != null && !user.contains(":")) {
            if (password == null) {
                throw new IOException("--user " + user + " needs --password, or ETCDCTL_PASSWORD");
            }
            login = user + ":" + password;
        }
        return new MemberClient(config(urls, cacert, cert, key, login), Duration.ZERO);
    }

    /**
     * @param urls separated by commas
     * @param user {@code NAME:PASSWORD}
     */
    static UpstreamConfig config(
            String urls, @Nullable Path cacert, @Nullable Path cert, @Nullable Path key, @Nullable String user)
            throws IOException {
        if (user != null && user.indexOf(':') <= 0) {
            throw new IOException("--user: no user and password (expected: NAME:PASSWORD)");
        }
        try {
            TlsConfig tls = TlsConfig.ofClient(
                    cert == null ? TlsConfig.NO_FILE : cert, key == null ? TlsConfig.NO_FILE : key, cacert);
            return new UpstreamConfig(
                    Stream.of(urls.split(",", -1))
                            .filter(url -> !url.isBlank())
                            .map(url -> ListenUrl.parseEndpoint(url, cacert != null || cert != null))
                            .toList(),
                    new ClientTlsFiles(tls),
                    user == null ? null : User.parse(user));
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    List<String> endpoints() {
        return List.of(endpoints.split(",", -1));
    }
}
