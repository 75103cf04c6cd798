package io.garboard.bench.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A key file and a configuration that make Garboard encrypt the values of all workloads. */
final class EncryptionMaterial {

    private EncryptionMaterial() {}

    /**
     * Creates the key file, with {@code garboard keyring init-local}, and the encryption config in {@code directory}.
     *
     * @param serverCommand the command that starts the server; its last word is {@code server}
     * @return the {@code --encryption-config} flag for the server
     */
    static String create(Path directory, List<String> serverCommand) throws IOException, InterruptedException {
        Path key = directory.resolve("key");
        List<String> command = new ArrayList<>(serverCommand.subList(0, serverCommand.size() - 1));
        command.addAll(List.of("keyring", "init-local", "--file", key.toString()));
        Path log = directory.resolve("keyring.log");
        int code = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start()
                .waitFor();
        if (code != 0) {
            throw new IOException(command + " ended with " + code + ": " + Files.readString(log));
        }
        Path config = directory.resolve("encryption.yaml");
        Files.writeString(
                config,
                "keyService:\n  provider: local\n  keyFile: " + key
                        + "\nprefixes: ['/registry/', '/large/', '/leases/']\n");
        return "--encryption-config=" + config;
    }
}
