package io.garboard.conformance.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** A key file and an encryption configuration in a directory, made with Garboard's own commands. */
public final class EncryptionFiles {

    private final Path directory;

    public EncryptionFiles(Path directory) throws IOException, InterruptedException {
        this.directory = directory;
        keyring("init-local", "--file", keyFile().toString());
    }

    public Path keyFile() {
        return directory.resolve("kek");
    }

    /** Writes the configuration, with more lines at its end. No prefixes stand for the default. */
    public void configure(List<String> prefixes, String... moreLines) throws IOException {
        String list = prefixes.stream().map(prefix -> "'" + prefix + "'").collect(Collectors.joining(", "));
        Files.writeString(
                directory.resolve("encryption.yaml"),
                "keyService:\n  provider: local\n  keyFile: " + keyFile() + "\n"
                        + (list.isEmpty() ? "" : "prefixes: [" + list + "]\n") + String.join("\n", moreLines) + "\n");
    }

    /** Leaves only the newest key, and no copy of the others. */
    public void destroyOldKeys() throws IOException, InterruptedException {
        keyring("trim-local", "--file", keyFile().toString());
        Files.delete(directory.resolve("kek.retired"));
    }

    /** What a server needs to use it. */
    public String flag() {
        return "--encryption-config=" + directory.resolve("encryption.yaml");
    }

    /** Runs {@code garboard keyring …} and returns what it printed. */
    public String keyring(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("keyring"));
        command.addAll(List.of(arguments));
        return Tool.GARBOARD.output(command.toArray(String[]::new));
    }
}
