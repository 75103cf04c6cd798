package io.garboard.server.command;

import io.garboard.server.launch.Version;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code garboard version}. */
@Command(name = "version", description = "Print the version.")
final class VersionCommand implements Runnable {

    @Mixin
    private final Output output = new Output();

    @Override
    public void run() {
        Version version = Version.current();
        output.formatted(
                output.isJson()
                        ? Output.object()
                                .put("garboard", version.garboard())
                                .put("etcdApi", Version.ETCD)
                                .put("gitSha", version.revision())
                                .put("java", Runtime.version().toString())
                                .toString()
                        : version.text());
    }
}
