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

/** Runs a member with a given configuration, until a signal stops it. */
public final class ServerProcess {

    private static final Logger log = LoggerFactory.getLogger(ServerProcess.class);

    private final ServerConfig config;
    private final ServerAssembly assembly;
    private final FaultHandler faults;
    private final Announcement announcement;

    /**
     * Creates the process without starting it.
     *
     * @param terminal where the ready message is printed; null if the output goes to a program, which gets only the log
     * @param startNanos the {@link System#nanoTime} at which the program started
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

    /** A training workload for a ready server, from which the JVM records its class data sharing (CDS) archive. */
    @FunctionalInterface
    public interface Rehearsal {
        void with(RunningServer server) throws IOException;
    }

    /** Starts the server, runs the JVM's CDS training workload, stops the server, and returns the exit code. */
    public int rehearse(Rehearsal rehearsal) throws InterruptedException {
        return new ProcessLife(config.logging(), this::start).rehearse(rehearsal);
    }

    /** Serves until the process ends. Returns, with an exit code, only if the start fails. */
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
