package io.garboard.server.launch;

import io.garboard.core.member.state.RemovalListener;
import io.garboard.core.node.FaultHandler;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.ServerConfig;
import io.garboard.spi.storage.StateMachineStorageProvider;
import java.util.List;

/** Builds and starts a member and its client API from a configuration. */
public interface ServerAssembly {

    /**
     * Opens the backend and the WAL, and starts the member and its API. On failure, closes them again.
     *
     * @param data locked for this process; its directories exist
     * @param removal notified if the member is removed from its cluster, or is self-managed and needs a restart, even
     *     while this method waits for a leader
     * @return the server, once it serves clients and knows a leader
     */
    RunningServer start(
            ServerConfig config,
            DataDirectory data,
            StateMachineStorageProvider backend,
            FaultHandler faults,
            RemovalListener removal)
            throws StartException, InterruptedException;

    /** A data directory, locked for this process, and the backend to open it with. */
    record Prepared(DataDirectory data, StateMachineStorageProvider backend) {}

    /** Makes the data directory ready for {@link #start}. */
    Prepared prepare(ServerConfig config) throws StartException, ConfigException, InterruptedException;

    interface RunningServer extends AutoCloseable {

        /** Returns the client URLs, with the ports that were actually bound. */
        List<String> clientUrls();

        /** Called by the shutdown hook, before {@link #close}. Can take minutes. */
        default void prepareToStop() throws InterruptedException {}

        /**
         * Shuts down gracefully: rejects new requests, completes those in flight, ends watches with UNAVAILABLE, and
         * closes a member's WAL and backend. Takes a bounded time. Called once, from any thread.
         */
        @Override
        void close();
    }
}
