package io.garboard.proxy.transport;

import com.linecorp.armeria.common.Flags;
import com.linecorp.armeria.common.util.TransportType;
import com.linecorp.armeria.server.ServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import java.net.StandardSocketOptions;
import jdk.net.ExtendedSocketOptions;

/** TCP options of listeners and accepted connections, for the native transport and the JDK's. */
public final class SocketOptions {

    /** Matches etcd's TCP keepalive period. */
    private static final int KEEPALIVE_SECONDS = 30;

    private SocketOptions() {}

    /** Sets SO_REUSEPORT on the server's listeners. Both transports always set SO_REUSEADDR. */
    public static void reusePort(ServerBuilder server) {
        server.channelOption(
                Flags.transportType() == TransportType.NIO
                        ? NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT)
                        : EpollChannelOption.SO_REUSEPORT,
                true);
    }

    /** Enables TCP keepalive on one connection. Setting it server-wide would log warnings for Unix sockets. */
    static void keepAlive(Channel channel) {
        if (!(channel instanceof SocketChannel)) {
            return;
        }
        ChannelConfig config = channel.config();
        config.setOption(ChannelOption.SO_KEEPALIVE, true);
        if (Flags.transportType() == TransportType.NIO) {
            config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), KEEPALIVE_SECONDS);
            config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), KEEPALIVE_SECONDS);
        } else {
            config.setOption(EpollChannelOption.TCP_KEEPIDLE, KEEPALIVE_SECONDS);
            config.setOption(EpollChannelOption.TCP_KEEPINTVL, KEEPALIVE_SECONDS);
        }
    }
}
