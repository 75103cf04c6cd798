package io.garboard.proxy.peer;

import io.garboard.config.ListenUrl;
import io.garboard.core.task.ProcessThreads;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.NetUtil;
import java.net.IDN;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One resolved address of a peer URL.
 *
 * @param host the URL's host, which TLS verifies; null for a Unix socket
 */
record PeerEndpoint(String url, boolean isTls, @Nullable String host, SocketAddress address) {

    /** Runs DNS lookups. Never shut down: a lookup cannot be interrupted, and must not delay a member's shutdown. */
    static final Executor LOOKUPS = ProcessThreads.shared();

    /** Resolves the URL with the system's resolver, on another thread. Yields at least one address, in dial order. */
    static CompletableFuture<List<PeerEndpoint>> resolve(String url) {
        return CompletableFuture.supplyAsync(() -> lookUp(url), LOOKUPS);
    }

    private static List<PeerEndpoint> lookUp(String url) {
        // Strip the user info, query and fragment. The membership API accepts them in a peer URL, as etcd's does.
        ListenUrl parsed = ListenUrl.parse(url.replaceFirst("^(https?://)(?:[^?#]*@)?([^?#]*).*", "$1$2"));
        boolean isTls = parsed.scheme().isTls();
        if (parsed.scheme().isUnix()) {
            return List.of(new PeerEndpoint(url, isTls, null, new DomainSocketAddress(parsed.path())));
        }
        String host = IDN.toASCII(parsed.host().replace("%25", "%"));
        // Strip a trailing dot and an IPv6 zone, which the names in certificates never have.
        String name = host.replaceFirst("\\.$|%.*", "");
        try {
            List<PeerEndpoint> found = new ArrayList<>();
            for (InetAddress address : InetAddress.getAllByName(host)) {
                found.add(new PeerEndpoint(url, isTls, name, new InetSocketAddress(address, parsed.port())));
            }
            return List.copyOf(found);
        } catch (UnknownHostException e) {
            throw new CompletionException(new UnknownHostException(
                    "cannot resolve " + e.getMessage() + "; check the peer URL, /etc/hosts and DNS"));
        }
    }

    String authority() {
        return host != null && address instanceof InetSocketAddress inet
                ? NetUtil.toSocketAddressString(host, inet.getPort())
                : "localhost";
    }
}
