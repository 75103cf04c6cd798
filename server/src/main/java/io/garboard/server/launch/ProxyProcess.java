package io.garboard.server.launch;

import io.garboard.server.config.UpstreamProxyConfig;
import io.garboard.server.launch.ServerAssembly.RunningServer;
import java.io.PrintStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs {@code garboard proxy} with a given configuration, until a signal stops it. */
public final class ProxyProcess {

    private static final Logger log = LoggerFactory.getLogger(ProxyProcess.class);

    @FunctionalInterface
    public interface Assembly {

        /** Starts the proxy. Blocks until it serves clients, which requires a response from the upstream. */
        RunningServer start(UpstreamProxyConfig config) throws StartException, InterruptedException;
    }

    private final UpstreamProxyConfig config;
    private final Assembly assembly;
    private final Announcement announcement;

    /** Creates the process. {@code terminal}, if not null, gets a ready message timed from {@code startNanos}. */
    public ProxyProcess(
            UpstreamProxyConfig config, Assembly assembly, @Nullable PrintStream terminal, long startNanos) {
        this.config = config;
        this.assembly = assembly;
        this.announcement = new Announcement(terminal, startNanos);
    }

    /** Serves until a signal ends the process; returns, with an exit code, only if the start fails. */
    public int run() throws InterruptedException {
        return new ProcessLife(config.logging(), this::start).run();
    }

    private RunningServer start(Shutdown shutdown) throws StartException, InterruptedException {
        config.warnings().forEach(log::warn);
        log.atInfo()
                .addKeyValue("upstream", config.upstream().endpoints())
                .addKeyValue("version", Version.current().garboard())
                .addKeyValue("java", Runtime.version())
                .log("starting");
        RunningServer server = assembly.start(config);
        shutdown.running(server, null);
        announcement.ready(
                server.clientUrls(), "in front of " + config.upstream().endpoints());
        return server;
    }
}
