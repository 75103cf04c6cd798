package io.garboard.server.wiring;

import io.garboard.config.ListenUrl;
import io.garboard.health.Problem;
import io.garboard.health.ProblemCode;
import io.garboard.proxy.tls.PeerTlsConfig;
import io.garboard.server.config.ProxyFlags;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Finds listeners that admit anyone, although clients must authenticate. File permissions guard a Unix socket. */
public final class OpenPorts {

    private OpenPorts() {}

    /**
     * Returns a problem for each open listener.
     *
     * @param hasUsers whether authentication is enabled
     */
    public static List<Problem> of(ProxyFlags flags, boolean hasUsers) {
        List<Problem> found = new ArrayList<>();
        if (flags.demandsClientCertificates()) {
            Stream.concat(flags.api().clientUrls().stream(), flags.api().httpUrls().stream())
                    .filter(url -> url.scheme() == ListenUrl.Scheme.HTTP)
                    .map(url -> ProblemCode.CLIENT_PORT_OPEN
                            .of("Clients need a certificate, but " + url + " takes anyone without one")
                            .about(url.toString()))
                    .forEach(found::add);
        }
        if (flags.demandsClientCertificates() || hasUsers) {
            PeerTlsConfig tls = flags.peerTls();
            boolean checksPeers = tls != null && tls.server().demandsClientCertificate();
            flags.peerUrls().stream()
                    .filter(url -> !isLocal(url) && !(url.scheme().isTls() && checksPeers))
                    .map(url -> ProblemCode.PEER_PORT_OPEN
                            .of("Clients must authenticate, but anyone who reaches " + url + " can act as a member")
                            .about(url.toString()))
                    .forEach(found::add);
        }
        return found;
    }

    private static boolean isLocal(ListenUrl url) {
        if (url.scheme().isUnix() || url.host().equals("localhost")) {
            return true;
        }
        try {
            // Any other bindable host is an IP literal, so no name server is asked.
            return url.isBindable() && InetAddress.getByName(url.host()).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
