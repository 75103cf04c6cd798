package io.garboard.proxy.transport;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.linecorp.armeria.common.Flags;
import com.linecorp.armeria.common.util.EventLoopGroups;
import com.linecorp.armeria.common.util.ThreadFactories;
import io.garboard.core.task.ProcessThreads;
import io.garboard.core.task.StallDetector;
import io.garboard.core.task.Supervisor;
import io.garboard.proxy.ConnectionLimits;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.RejectedExecutionHandlers;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The threads that serve connections, and those that accept them. */
public final class EventLoops {

    private static final long PROBE_SECONDS = 2;

    private final EventLoopGroup group;

    /** Starts so many threads. To be closed by whoever is told to do so. */
    public EventLoops(int threads, String name) {
        IoHandlerFactory handlers = handlers();
        group = handlers == null
                ? EventLoopGroups.newEventLoopGroup(threads, name, true)
                : new Workers(threads, ThreadFactories.newEventLoopThreadFactory(name, true), handlers);
        supervise(group, name);
    }

    /** One for each processor, as far as direct memory goes: each keeps buffers of its own. */
    public static EventLoops ofProxy() {
        long byMemory = Math.max(2, ConnectionLimits.directMemoryBytes() / (48 << 20));
        return new EventLoops((int) Math.min(Runtime.getRuntime().availableProcessors(), byMemory), "garboard-proxy");
    }

    public EventLoopGroup group() {
        return group;
    }

    /**
     * Ends the threads, with the connections that are still open.
     *
     * @return false if they are still busy after two seconds
     */
    public boolean close() {
        return group.shutdownGracefully(0, 1, SECONDS).awaitUninterruptibly(2, SECONDS);
    }

    /** One thread that accepts connections, and ends at once when its listener is closed. */
    public static EventLoopGroup acceptor(String name) {
        return acceptor(name, socket -> {});
    }

    /** Also passes on the listening socket, which Armeria does not expose. */
    public static EventLoopGroup acceptor(String name, Consumer<Channel> sockets) {
        IoHandlerFactory handlers = handlers();
        EventLoopGroup group = handlers == null
                ? EventLoopGroups.newEventLoopGroup(1, name, true)
                : new Acceptor(ThreadFactories.newThreadFactory(name, true), handlers, sockets);
        supervise(group, name);
        return group;
    }

    /** Starts the threads, which Netty would do on first use, and reports a loop that ends or blocks. */
    private static void supervise(EventLoopGroup group, String name) {
        for (EventExecutor loop : group) {
            ProcessThreads.retryStart(name, () -> loop.execute(() -> {}));
            StallDetector stalls = new StallDetector(name).register();
            // The next probe always counts as pending work.
            stalls.begin();
            Runnable probe = () -> {
                stalls.begin();
                stalls.complete();
            };
            // Netty cancels the probe when the loop ends.
            var unused = loop.scheduleWithFixedDelay(probe, PROBE_SECONDS, PROBE_SECONDS, SECONDS)
                    .addListener(ended -> stalls.close());
        }
    }

    /** Netty only logs the failure that ends a loop, and with it all of that loop's connections. */
    private static final class SupervisedLoop extends SingleThreadIoEventLoop {
        SupervisedLoop(IoEventLoopGroup group, Executor executor, IoHandlerFactory handlers, long tasksMillis) {
            super(group, executor, handlers, Integer.MAX_VALUE, RejectedExecutionHandlers.reject(), tasksMillis);
        }

        @Override
        protected void run() {
            Supervisor.supervised(Thread.currentThread().getName(), super::run).run();
        }
    }

    /** Null if the HTTP library is told to use something unusual. */
    private static @Nullable IoHandlerFactory handlers() {
        return switch (Flags.transportType()) {
            case EPOLL -> EpollIoHandler.newFactory();
            case NIO -> NioIoHandler.newFactory();
            default -> null;
        };
    }

    /** The HTTP library ends it without arguments, for which the default is to wait two seconds for more to do. */
    private static final class Acceptor extends MultiThreadIoEventLoopGroup {
        private final Consumer<Channel> sockets;

        Acceptor(ThreadFactory threads, IoHandlerFactory handlers, Consumer<Channel> sockets) {
            super(1, threads, handlers);
            this.sockets = sockets;
        }

        @Override
        @SuppressWarnings("deprecation") // Netty's ServerBootstrap calls this overload.
        public ChannelFuture register(Channel socket) {
            sockets.accept(socket);
            return super.register(socket);
        }

        @Override
        protected IoEventLoop newChild(Executor executor, IoHandlerFactory handlers, Object... arguments) {
            return new SupervisedLoop(this, executor, handlers, SECONDS.toMillis(1));
        }

        @Override
        public Future<?> shutdownGracefully() {
            return shutdownGracefully(0, 1, SECONDS);
        }
    }

    /**
     * By default an event loop goes on with tasks for up to a second before it looks at its connections again, and each new
     * connection is a task: who opens one after the other would keep all others waiting.
     */
    private static final class Workers extends MultiThreadIoEventLoopGroup {

        /** Looked at after each 64 tasks. */
        private static final int TASKS_MILLIS = 1;

        Workers(int count, ThreadFactory threads, IoHandlerFactory handlers) {
            super(count, threads, handlers);
        }

        @Override
        protected IoEventLoop newChild(Executor executor, IoHandlerFactory handlers, Object... arguments) {
            return new SupervisedLoop(this, executor, handlers, TASKS_MILLIS);
        }
    }
}
