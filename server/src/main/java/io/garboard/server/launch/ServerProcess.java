package io.garboard.server.launch;

import io.garboard.core.node.FaultHandler;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.ServerAssembly.RunningServer;
import io.garboard.spi.storage.StateMachineStorageProvider;
import java.io.IOException;
import java.io.PrintStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One run of the server: from a configuration to a signal. */
public final class ServerProcess {

    private static final Logger log = LoggerFactory.getLogger(ServerProcess.class);

    private final ServerConfig config;
    private final ServerAssembly assembly;
    private final FaultHandler faults;
    private final Announcement announcement;

    /**
     * Prepares a run.
     *
     * @param terminal where people are told that the server is ready; null if what is written goes to a program, which has
     *     the log
     * @param startNanos when the program began, by {@link System#nanoTime}
     */
    public ServerProcess(
            ServerConfig config,
            ServerAssembly assembly,
            FaultHandler faults,
            @Nullable PrintStream terminal,
            long startNanos) {
        this.config = config;
        this.assembly = assembly;
        this.faults = faults;
        this.announcement = new Announcement(terminal, startNanos);
    }

    /** What is done with a server that is ready, and will be stopped after it. */
    @FunctionalInterface
    public interface Rehearsal {
        /** An IOException makes the rehearsal one that failed. */
        void with(RunningServer server) throws IOException;
    }

    /** Starts, does what is to be rehearsed, and stops: for a record of what it needs. */
    public int rehearse(Rehearsal rehearsal) throws InterruptedException {
        return new ProcessLife(config.logging(), this::start).rehearse(rehearsal);
    }

    /** Serves until a signal ends the process; returns, with an exit code, only if the start fails. */
    public int run() throws InterruptedException {
        return new ProcessLife(config.logging(), this::start).run();
    }

    private RunningServer start(Shutdown shutdown) throws StartException, ConfigException, InterruptedException {
        config.warnings().forEach(log::warn);
        ServerAssembly.Prepared prepared = assembly.prepare(config);
        StateMachineStorageProvider backend = prepared.backend();
        DataDirectory data = prepared.data();
        try {
            log.atInfo()
                    .addKeyValue("name", config.core().name())
                    .addKeyValue("data-dir", config.dataDir().toAbsolutePath())
                    .addKeyValue("backend", backend.name())
                    .addKeyValue("version", Version.current().garboard())
                    .addKeyValue("java", Runtime.version())
                    .log("starting");
            RunningServer server = assembly.start(
                    config,
                    data,
                    backend,
                    faults,
                    config.selfManaged() == null ? shutdown::removed : shutdown::restart);
            shutdown.running(server, data);
            announcement.ready(server.clientUrls(), "backend " + backend.name() + ", data in " + config.dataDir());
            return server;
        } catch (StartException e) {
            data.close();
            throw e;
        }
    }
}
