package io.garboard.proxy.tls;

import java.nio.file.Path;
import java.util.List;

/** Configurations that the server builds from flags, in short for tests. */
public final class TlsConfigs {

    private TlsConfigs() {}

    /** The same, demanding client certificates signed by {@code caFile}. */
    public static TlsConfig withClientAuth(TlsConfig tls, Path caFile) {
        return new TlsConfig(
                tls.certFile(),
                tls.keyFile(),
                caFile,
                true,
                tls.clientCrlFile(),
                tls.allowed(),
                tls.cipherSuites(),
                tls.minVersion(),
                tls.maxVersion());
    }

    /** The same certificate for listening and calling, and no further rules. */
    public static PeerTlsConfig forPeers(TlsConfig server) {
        return new PeerTlsConfig(server, null, null, List.of(), List.of(), true, true);
    }
}
