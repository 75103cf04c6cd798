package io.garboard.server.logging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.LoggingConfig;
import io.netty.channel.socket.ChannelOutputShutdownException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class LoggingSetupTest {

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final PrintStream originalStderr = System.err;

    @AfterEach
    void stop() {
        LoggingSetup.stop();
        System.setErr(originalStderr);
    }

    private static ByteArrayOutputStream captureStderr() {
        ByteArrayOutputStream stderr = new ByteArrayOutputStream();
        System.setErr(new PrintStream(stderr, true, StandardCharsets.UTF_8));
        return stderr;
    }

    private static Logger logger() {
        return LoggerFactory.getLogger("io.garboard.Test");
    }

    @Test
    void writesToSeveralFilesFromTheLevelOn() throws Exception {
        Path first = directory.resolve("a/first.log");
        Path second = directory.resolve("second.log");
        LoggingSetup.start(new LoggingConfig(
                "warn", LoggingConfig.Format.JSON, List.of(first.toString(), second.toString()), true, null));
        logger().info("not this");
        logger().warn("but this");
        LoggingSetup.stop();
        assertThat(Files.readString(first)).contains("\"msg\":\"but this\"").doesNotContain("not this");
        assertThat(Files.readString(second)).isEqualTo(Files.readString(first));
        assertThat(List.of(first, second)).allSatisfy(LoggingSetupTest::isPrivate);
    }

    /** The level is a lower one while logging is set up, and the thread that loads the network library logs meanwhile. */
    @Test
    void aThreadThatSawALowerLevelWritesNothing() throws Exception {
        Path file = directory.resolve("x.log");
        LoggingSetup.start(new LoggingConfig("info", LoggingConfig.Format.JSON, List.of(file.toString()), true, null));
        var root = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        root.callAppenders(new LoggingEvent("", root, Level.DEBUG, "too late", null, null));
        root.callAppenders(new LoggingEvent("", root, Level.INFO, "in time", null, null));
        LoggingSetup.stop();
        assertThat(Files.readString(file)).contains("in time").doesNotContain("too late");
    }

    @Test
    void theS3ClientLogsNoTokensOrContentsAtDebug() throws Exception {
        Path file = directory.resolve("x.log");
        LoggingSetup.start(new LoggingConfig("debug", LoggingConfig.Format.JSON, List.of(file.toString()), true, null));
        LoggerFactory.getLogger("org.apache.hc.client5.http.wire").debug("secret");
        LoggerFactory.getLogger("software.amazon.awssdk.request").debug("secret");
        logger().debug("ours");
        LoggingSetup.stop();
        assertThat(Files.readString(file)).contains("ours").doesNotContain("secret");
    }

    @Test
    void aConnectionThatTheOtherSideClosedIsNoWarning() throws Exception {
        Path file = directory.resolve("x.log");
        LoggingSetup.start(new LoggingConfig("info", LoggingConfig.Format.JSON, List.of(file.toString()), true, null));
        Logger armeria = LoggerFactory.getLogger("com.linecorp.armeria.server.HttpServerHandler");
        armeria.warn("routine", new ChannelOutputShutdownException("closed"));
        armeria.warn("trouble", new IllegalStateException());
        LoggingSetup.stop();
        assertThat(Files.readString(file)).contains("trouble").doesNotContain("routine");
    }

    @Test
    void appendsToAFileThatIsThere() throws Exception {
        Path file = directory.resolve("x.log");
        Files.writeString(file, "before\n");
        LoggingSetup.start(
                new LoggingConfig("info", LoggingConfig.Format.CONSOLE, List.of(file.toString()), true, null));
        logger().info("after");
        LoggingSetup.stop();
        assertThat(Files.readString(file)).startsWith("before\n").endsWith("\tafter\n");
    }

    @Test
    void fullFilesAreReplacedWithoutLosingALine() throws Exception {
        Path file = directory.resolve("r.log");
        LoggingSetup.start(new LoggingConfig(
                "info",
                LoggingConfig.Format.JSON,
                List.of(file.toString()),
                false,
                new LoggingConfig.Rotation(1, 0, 0, false, false)));
        // A busy machine needs longer for these than a stopping server waits.
        var root = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        ((AsyncAppender) root.getAppender("queue")).setMaxFlushTime(0);
        String filler = "x".repeat(4000);
        for (int i = 0; i < 700; i++) {
            logger().warn(filler);
        }
        LoggingSetup.stop();
        assertThat(file).exists();
        int lines = 0;
        try (Stream<Path> files = Files.list(directory)) {
            for (Path path : files.toList()) {
                assertThat(path).satisfies(LoggingSetupTest::isPrivate);
                assertThat(Files.size(path)).isLessThanOrEqualTo(1 << 20);
                lines += Files.readAllLines(path).size();
            }
        }
        assertThat(lines).isEqualTo(700);
    }

    @Test
    void aFailedRotationIsLogged() throws Exception {
        // With the time in it, the name is too long.
        Path file = Files.writeString(directory.resolve("r".repeat(240) + ".log"), "\n".repeat(1 << 20));
        LoggingSetup.start(new LoggingConfig(
                "info",
                LoggingConfig.Format.JSON,
                List.of(file.toString()),
                false,
                new LoggingConfig.Rotation(1, 0, 0, false, false)));
        CompletableFuture<String> warning = new CompletableFuture<>();
        AppenderBase<ILoggingEvent> listener = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                warning.complete(event.getMessage());
            }
        };
        listener.start();
        ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger(OldLogFiles.class)).addAppender(listener);

        logger().info("beyond the limit");

        assertThat(warning).succeedsWithin(Duration.ofMinutes(1)).asString().contains("failed to rotate");
    }

    private static void isPrivate(Path file) throws IOException {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
    }

    @Test
    void linesThatAreAlikeAreLeftOutUnlessAllAreWanted() throws Exception {
        for (boolean sampled : new boolean[] {true, false}) {
            Path file = directory.resolve(sampled + ".log");
            LoggingSetup.start(
                    new LoggingConfig("info", LoggingConfig.Format.CONSOLE, List.of(file.toString()), sampled, null));
            for (int i = 0; i < 500; i++) {
                logger().warn("line {}", i);
            }
            LoggingSetup.stop();
            assertThat(Files.readAllLines(file)).hasSize(sampled ? RepeatFilter.LINES : 500);
        }
    }

    @Test
    void aFailedSetupCanBeReportedOnStderr() throws Exception {
        Path file = Files.createFile(directory.resolve("file")).resolve("x.log");
        ByteArrayOutputStream stderr = captureStderr();
        assertThatThrownBy(() -> LoggingSetup.start(
                        new LoggingConfig("info", LoggingConfig.Format.JSON, List.of(file.toString()), true, null)))
                .isInstanceOf(ConfigException.class);
        logger().error("cannot start");
        LoggingSetup.stop();

        assertThat(stderr.toString(StandardCharsets.UTF_8)).contains("cannot start");
    }

    /** A directory stands in for another user's file, which root could open. */
    @Test
    void stderrReplacesAnExistingFileThatCannotBeOpened() throws Exception {
        ByteArrayOutputStream stderr = captureStderr();
        LoggingSetup.start(
                new LoggingConfig("info", LoggingConfig.Format.JSON, List.of(directory.toString()), true, null));
        logger().info("not lost");
        LoggingSetup.stop();

        assertThat(stderr.toString(StandardCharsets.UTF_8)).contains("cannot open log file " + directory, "not lost");
    }

    @Test
    void aFileThatCannotBeWrittenStopsTheStart() {
        Path file = directory.resolve("no-directory-but-file");
        LoggingConfig config = new LoggingConfig(
                "info", LoggingConfig.Format.JSON, List.of(file.resolve("x.log").toString()), true, null);
        assertThatThrownBy(() -> {
                    Files.createFile(file);
                    LoggingSetup.start(config);
                })
                .isInstanceOf(ConfigException.class)
                .hasMessageStartingWith("cannot write log file ");
    }
}
