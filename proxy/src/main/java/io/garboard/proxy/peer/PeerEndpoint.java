package io.garboard.proxy.peer;

import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.util.DomainSocketAddress;
import io.garboard.client.ListenUrl;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.IDN;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/** One address of a peer URL. The endpoint keeps the URL's host name, which TLS verifies. */
record PeerEndpoint(String url, SessionProtocol protocol, Endpoint endpoint) {

    /** Never shut down: a lookup cannot be interrupted, and must not delay a member's stop. */
    private static final Executor LOOKUPS =
            Executors.newCachedThreadPool(new DefaultThreadFactory("garboard-peer-resolver", true));

    /** Asks the system's resolver, on another thread. Yields at least one address, in the order to try them. */
    static CompletableFuture<List<PeerEndpoint>> resolve(String url) {
        return CompletableFuture.supplyAsync(() -> lookUp(url), LOOKUPS);
    }

    private static List<PeerEndpoint> lookUp(String url) {
        // The membership API takes a user, a query and a fragment, as etcd's does. None says where to connect.
        ListenUrl parsed = ListenUrl.parse(url.replaceFirst("^(https?://)(?:[^?#]*@)?([^?#]*).*", "$1$2"));
        SessionProtocol protocol = parsed.scheme().isTls() ? SessionProtocol.H2 : SessionProtocol.H2C;
        if (parsed.scheme().isUnix()) {
            return List.of(new PeerEndpoint(
                    url,
                    protocol,
                    DomainSocketAddress.of(Path.of(parsed.path())).asEndpoint()));
        }
        String host = IDN.toASCII(parsed.host().replace("%25", "%"));
        // Endpoint.of refuses names that resolve, such as a container id that starts with a digit.
        Endpoint named = Endpoint.unsafeCreate(host.replaceFirst("\\.$", ""), parsed.port());
        try {
            List<PeerEndpoint> found = new ArrayList<>();
            for (InetAddress address : InetAddress.getAllByName(host)) {
                found.add(new PeerEndpoint(url, protocol, at(named, address)));
            }
            return found;
        } catch (UnknownHostException e) {
            throw new CompletionException(new UnknownHostException(
                    "cannot resolve " + e.getMessage() + "; check the peer URL, /etc/hosts and DNS"));
        }
    }

    private static Endpoint at(Endpoint named, InetAddress address) throws UnknownHostException {
        if (address instanceof Inet6Address scoped && scoped.getScopeId() != 0) {
            // Only an endpoint that is made of a socket address keeps the zone.
            return Endpoint.of(new InetSocketAddress(
                    Inet6Address.getByAddress(named.host(), scoped.getAddress(), scoped.getScopeId()), named.port()));
        }
        return named.withInetAddress(address);
    }
}
