package io.garboard.proxy.peer;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.read.ListAppender;
import io.garboard.core.peer.PeerAddress;
import io.netty.channel.socket.ChannelOutputShutdownException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** What is closed in the wrong order tells so with a stack trace, now and then: so each is done many times. */
class ClosingTest {

    private static final int TIMES = 30;
    private static final Logger ROOT = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    /** Of a library within the HTTP library, which uses Java's own log. */
    private final List<String> javaLog = new CopyOnWriteArrayList<>();

    private final Handler javaLogHandler = new Handler() {
        @Override
        public void publish(LogRecord line) {
            javaLog.add(line.getMessage() + ": " + line.getThrown());
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    };

    @BeforeEach
    void listen() {
        log.start();
        ROOT.addAppender(log);
        java.util.logging.Logger.getLogger("").addHandler(javaLogHandler);
    }

    @AfterEach
    void stopListening() {
        ROOT.detachAppender(log);
        java.util.logging.Logger.getLogger("").removeHandler(javaLogHandler);
    }

    @Test
    void memberLookupByHostNameClosesWithoutLoggedErrors() throws Exception {
        try (TestPeer peer = new TestPeer(1)) {
            for (int i = 0; i < TIMES; i++) {
                new RemoteMembers(null).ask(List.of(peer.url().replace("127.0.0.1", "localhost")), 60_000);
            }
        }
        assertThat(ForkJoinPool.commonPool().awaitQuiescence(60, TimeUnit.SECONDS))
                .isTrue();
        assertThat(javaLog).isEmpty();
    }

    @Test
    void aNetworkMayBeClosedWhileItConnects() {
        try (TestPeer other = new TestPeer(1)) {
            for (int i = 0; i < TIMES; i++) {
                try (TestPeer peer = new TestPeer(2)) {
                    peer.knows(other.address(), new PeerAddress(3, List.of("http://localhost:1")));
                }
            }
        }
        assertThat(ForkJoinPool.commonPool().awaitQuiescence(60, TimeUnit.SECONDS))
                .isTrue();
        assertThat(javaLog).isEmpty();
        assertThat(List.copyOf(log.list))
                .noneMatch(event -> event.getFormattedMessage().contains("closing")
                        || (event.getThrowableProxy() != null && !isBrokenPipe(event.getThrowableProxy())));
    }

    /** The other side has closed at the very moment of a write, which the HTTP library tells of; nothing of ours is left. */
    private static boolean isBrokenPipe(IThrowableProxy failure) {
        return failure.getClassName().equals(ChannelOutputShutdownException.class.getName());
    }
}
