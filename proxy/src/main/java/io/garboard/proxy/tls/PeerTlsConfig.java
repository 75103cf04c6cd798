package io.garboard.proxy.tls;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings between members, as in etcd's {@code --peer-*} flags. The files are reloaded at runtime.
 *
 * @param server the listeners' certificate (none without TLS), the trusted CAs, and whether peers need a certificate
 * @param clientCertFile presented on outgoing connections; null, together with {@code clientKeyFile}, to use the
 *     listeners' certificate
 * @param allowedCommonNames a peer's common name must be one of these; empty allows any
 * @param allowedHostnames a peer's certificate must be valid for one of these; empty allows any
 * @param verifyServers whether outgoing connections verify the peer's certificate; false for self-signed ones
 * @param verifyClientAddresses whether a peer's source address must match its certificate's SANs, if there are any
 */
public record PeerTlsConfig(
        TlsConfig server,
        @Nullable Path clientCertFile,
        @Nullable Path clientKeyFile,
        List<String> allowedCommonNames,
        List<String> allowedHostnames,
        boolean verifyServers,
        boolean verifyClientAddresses) {

    public PeerTlsConfig {
        allowedCommonNames = List.copyOf(allowedCommonNames);
        allowedHostnames = List.copyOf(allowedHostnames);
        if ((clientCertFile == null) != (clientKeyFile == null)) {
            throw new IllegalArgumentException(
                    "ClientKeyFile and ClientCertFile must both be present or both absent[key: "
                            + Objects.toString(clientKeyFile, "") + ", cert: " + Objects.toString(clientCertFile, "")
                            + "]");
        }
        if (!allowedCommonNames.isEmpty() && !allowedHostnames.isEmpty()) {
            throw new IllegalArgumentException("AllowedCN and AllowedHostname are mutually exclusive (cn="
                    + allowedCommonNames + ", hostname=" + allowedHostnames + ")");
        }
    }

    /** Returns whether peers are verified against a CA in both directions, so a certificate authorizes a member. */
    public boolean trustsCallers() {
        return verifyServers && server.trustedCaFile() != null;
    }

    /** Returns the TLS settings for outgoing connections to peers. */
    TlsConfig client() {
        return new TlsConfig(
                clientCertFile == null ? server.certFile() : clientCertFile,
                clientKeyFile == null ? server.keyFile() : clientKeyFile,
                server.trustedCaFile(),
                false,
                server.clientCrlFile(),
                AllowedNames.ANY,
                server.cipherSuites(),
                server.minVersion(),
                server.maxVersion());
    }
}
