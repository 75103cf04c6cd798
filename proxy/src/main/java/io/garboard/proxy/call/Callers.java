package io.garboard.proxy.call;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.garboard.core.service.Caller;
import io.garboard.core.service.Caller.Role;
import io.garboard.proxy.tls.CommonName;
import io.garboard.proxy.transport.ClientConnection;
import io.netty.channel.Channel;
import io.netty.channel.unix.UnixChannel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Set;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Identifies the caller of a request from its connection's certificate and address. Thread-safe. */
public final class Callers {

    private final Set<String> keyringAdministrators;

    /** @param keyringAdministrators the certificate common names that may administer the keyring */
    public Callers(Set<String> keyringAdministrators) {
        this.keyringAdministrators = Set.copyOf(keyringAdministrators);
    }

    public ClientConnection connection(ServiceRequestContext ctx) {
        Channel channel = ctx.log().partial().channel();
        return channel == null
                ? ClientConnection.of(caller(ctx.sslSession(), ctx.remoteAddress()))
                : connection(channel);
    }

    public ClientConnection connection(Channel channel) {
        return ClientConnection.of(channel, () -> {
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            // A client on a Unix socket has no address of its own, so use the socket's path.
            SocketAddress address =
                    channel instanceof UnixChannel && !(channel.remoteAddress() instanceof InetSocketAddress)
                            ? channel.localAddress()
                            : channel.remoteAddress();
            return caller(tls == null ? null : tls.engine().getSession(), address);
        });
    }

    private Caller caller(@Nullable SSLSession session, SocketAddress address) {
        String verified = session == null ? null : CommonName.of(session);
        String name = verified == null ? "" : verified;
        boolean administrator = !name.isEmpty() && keyringAdministrators.contains(name);
        return new Caller(
                name,
                String.valueOf((@Nullable Object) address),
                administrator ? Set.of(Role.KEYRING_ADMINISTRATOR) : Set.of());
    }
}
