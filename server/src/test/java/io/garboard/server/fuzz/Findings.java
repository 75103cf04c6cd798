package io.garboard.server.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import com.google.common.base.Throwables;
import io.garboard.core.task.Supervisor;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.LoggerFactory;

/** Collects what would halt the process, and the exceptions that the member logs, from all its threads. */
final class Findings extends AppenderBase<ILoggingEvent> implements AutoCloseable {

    private final Queue<String> found = new ConcurrentLinkedQueue<>();
    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final Level level = root.getLevel();
    private final Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();

    Findings() {
        start();
        root.setLevel(Level.WARN);
        root.addAppender(this);
        Supervisor.install(this::halt);
    }

    void halt(String reason, Throwable cause) {
        found.add("halt: " + reason + "\n" + Throwables.getStackTraceAsString(cause));
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (event.getLevel() == Level.ERROR && event.getThrowableProxy() != null) {
            found.add(event.getFormattedMessage() + "\n" + ThrowableProxyUtil.asString(event.getThrowableProxy()));
        }
    }

    void assertNone() {
        assertThat(List.copyOf(found)).isEmpty();
    }

    @Override
    public void close() {
        Supervisor.uninstall();
        Thread.setDefaultUncaughtExceptionHandler(handler);
        root.detachAppender(this);
        root.setLevel(level);
    }
}
