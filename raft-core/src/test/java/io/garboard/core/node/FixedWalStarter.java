package io.garboard.core.node;

import io.garboard.core.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;

/** Starts a node with other WAL options than a member asks for, such as smaller segments. */
public record FixedWalStarter(UnaryOperator<WalOptions> change, RaftNode.Starter starter) implements RaftNode.Starter {

    @Override
    public RaftNode start(
            NodeConfig config,
            NodeEnvironment environment,
            Path logDirectory,
            WalOptions logOptions,
            StateMachine stateMachine,
            List<byte[]> bootstrapEntries)
            throws IOException {
        return starter.start(config, environment, logDirectory, effective(logOptions), stateMachine, bootstrapEntries);
    }

    @Override
    public WalOptions effective(WalOptions logOptions) {
        return change.apply(logOptions);
    }
}
