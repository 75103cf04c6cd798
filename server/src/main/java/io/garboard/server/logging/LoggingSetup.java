package io.garboard.server.logging;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.filter.ThresholdFilter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AppenderBase;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.Context;
import ch.qos.logback.core.FileAppender;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.LoggingConfig;
import io.garboard.server.config.LoggingConfig.Rotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Configures Logback from the logging flags.
 *
 * <p>Lines pass through one queue of {@value #QUEUE_LINES}: when it is four fifths full, lines below WARN are dropped,
 * and when it is full, all are. Logging never blocks a thread.
 */
public final class LoggingSetup {

    private static final int QUEUE_LINES = 8192;
    private static final int DISCARD_BELOW_FREE_LINES = QUEUE_LINES / 5;
    private static final int FLUSH_MILLIS_MAX = 2000;

    private LoggingSetup() {}

    /**
     * Starts logging as {@code config} says, replacing whatever was set up before.
     *
     * @throws ConfigException if a log file cannot be created; the log then goes to stderr, so that the caller can say so
     */
    public static void start(LoggingConfig config) throws ConfigException {
        try {
            configure(config);
        } catch (ConfigException e) {
            configure(new LoggingConfig(config.level(), config.format(), List.of("stderr"), config.sampled(), null));
            throw e;
        }
    }

    private static void configure(LoggingConfig config) throws ConfigException {
        LoggerContext context = context();
        context.reset();
        // Restart the context: stop() does nothing on a stopped one, so the queue would not be flushed.
        context.start();
        AsyncAppender queue = new AsyncAppender();
        queue.setContext(context);
        queue.setName("queue");
        queue.setQueueSize(QUEUE_LINES);
        queue.setDiscardingThreshold(DISCARD_BELOW_FREE_LINES);
        queue.setNeverBlock(true);
        queue.setMaxFlushTime(FLUSH_MILLIS_MAX);
        // Filter by level here too: a thread that logs during this setup may briefly see a lower root level.
        ThresholdFilter levelFilter = new ThresholdFilter();
        levelFilter.setLevel(level(config.level()).toString());
        levelFilter.start();
        queue.addFilter(levelFilter);
        if (!config.level().equals("debug")) {
            queue.addFilter(new DisconnectFilter());
        }
        if (config.sampled()) {
            queue.addFilter(new RepeatFilter(System::nanoTime));
        }
        Fanout fanout = new Fanout(context);
        List<String> unopened = new ArrayList<>();
        for (String output : config.outputs()) {
            Appender<ILoggingEvent> appender = appender(context, output, config);
            // Logback throws nothing if it cannot open a file: it only leaves the appender stopped.
            if (appender.isStarted()) {
                fanout.add(appender);
            } else {
                unopened.add(output);
            }
        }
        if (!unopened.isEmpty() && !config.outputs().contains("stderr")) {
            fanout.add(appender(context, "stderr", config));
        }
        fanout.start();
        queue.addAppender(fanout);
        queue.start();
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(level(config.level()));
        root.addAppender(queue);
        quietLibraries(context);
        for (String output : unopened) {
            context.getLogger(LoggingSetup.class)
                    .error(
                            "cannot open log file {}, so the log goes to stderr: check its owner and permissions",
                            output);
        }
    }

    /** Flushes the queued log lines, for at most {@value #FLUSH_MILLIS_MAX} ms, and stops logging. */
    public static void stop() {
        context().stop();
    }

    private static LoggerContext context() {
        return (LoggerContext) LoggerFactory.getILoggerFactory();
    }

    private static Level level(String etcdName) {
        return switch (etcdName) {
            case "debug" -> Level.DEBUG;
            case "info" -> Level.INFO;
            case "warn" -> Level.WARN;
            default -> Level.ERROR;
        };
    }

    /** Limits libraries to warnings and errors. At INFO they log internals that operators do not need. */
    private static void quietLibraries(LoggerContext context) {
        Level root = context.getLogger(Logger.ROOT_LOGGER_NAME).getLevel();
        Level libraries = root.isGreaterOrEqual(Level.WARN) ? root : Level.WARN;
        for (String library : new String[] {"com.linecorp", "io.netty", "io.grpc", "io.micrometer", "org.sqlite"}) {
            context.getLogger(library).setLevel(libraries);
        }
        // At DEBUG the S3 client logs session tokens and the contents of backups.
        context.getLogger("org.apache.hc").setLevel(libraries);
        context.getLogger("software.amazon").setLevel(libraries);
        // Netty warns about every Unix socket connection, because such sockets do not support SO_KEEPALIVE.
        context.getLogger("io.netty.bootstrap").setLevel(Level.ERROR);
    }

    private static Appender<ILoggingEvent> appender(LoggerContext context, String output, LoggingConfig config)
            throws ConfigException {
        LineEncoder encoder =
                config.format() == LoggingConfig.Format.JSON ? new LineEncoder.Json() : new LineEncoder.Console();
        encoder.setContext(context);
        encoder.start();
        if (output.equals("stderr") || output.equals("stdout")) {
            ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
            console.setContext(context);
            console.setTarget(output.equals("stderr") ? "System.err" : "System.out");
            console.setEncoder(encoder);
            console.start();
            return console;
        }
        return file(context, output, config.rotation(), encoder);
    }

    private static Appender<ILoggingEvent> file(
            LoggerContext context, String output, @Nullable Rotation rotation, LineEncoder encoder)
            throws ConfigException {
        Path file = Path.of(output);
        try {
            Path parent = file.toAbsolutePath().getParent();
            if (parent != null) {
                Files.createDirectories(parent);
            }
            createPrivate(file);
        } catch (IOException e) {
            throw new ConfigException("cannot write log file " + output + ": " + e, e);
        }
        FileAppender<ILoggingEvent> appender = new FileAppender<>();
        appender.setFile(output);
        if (rotation != null) {
            appender = new OldLogFiles(file, rotation, clock(rotation)).newAppender(context, output);
        }
        appender.setContext(context);
        appender.setEncoder(encoder);
        appender.start();
        return appender;
    }

    /** Creates a file that only its owner may read, unless it exists. */
    static void createPrivate(Path file) throws IOException {
        if (!Files.exists(file)) {
            Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        }
    }

    private static Clock clock(Rotation rotation) {
        return Clock.system(rotation.localTime() ? ZoneId.systemDefault() : ZoneOffset.UTC);
    }

    /** Passes each event to several appenders, because Logback's {@code AsyncAppender} accepts only one. */
    private static final class Fanout extends AppenderBase<ILoggingEvent> {

        private final List<Appender<ILoggingEvent>> targets = new ArrayList<>();

        Fanout(Context context) {
            setContext(context);
            setName("outputs");
        }

        void add(Appender<ILoggingEvent> target) {
            targets.add(target);
        }

        @Override
        protected void append(ILoggingEvent event) {
            targets.forEach(target -> target.doAppend(event));
        }

        @Override
        public void stop() {
            super.stop();
            targets.forEach(Appender::stop);
        }
    }
}
