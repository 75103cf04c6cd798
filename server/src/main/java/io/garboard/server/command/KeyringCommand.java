package io.garboard.server.command;

import io.garboard.client.MemberClient;
import io.garboard.encryption.local.LocalKeyFile;
import io.garboard.proxy.api.KeyringRequests;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code garboard keyring …}: asks a running member about its keyring, or looks after a key file here. */
@Command(name = "keyring", description = "Look after the keys of encrypted values.")
final class KeyringCommand {

    private static final String KEY_FILE = "The key file.";

    private final PrintWriter out;

    KeyringCommand(PrintWriter out) {
        this.out = out;
    }

    @Command(
            description = "Tell the epochs, the keys that wrap them, what is encrypted, and how far stored values are.")
    void status(@Mixin MemberConnection member) throws IOException {
        print(ask(member, "Status"));
    }

    @Command(name = "rotate-kek", description = "Wrap the keyring with the key service's current key.")
    void rotateKek(@Mixin MemberConnection member) throws IOException {
        print(ask(member, "RotateKek"));
    }

    @Command(name = "rotate-dek", description = "Add a data key, and encrypt the stored values anew with it.")
    void rotateDek(@Mixin MemberConnection member) throws IOException {
        print(ask(member, "RotateDek"));
    }

    @Command(name = "init-local", description = "Make a key file.")
    void initLocal(@Option(names = "--file", required = true, paramLabel = "FILE", description = KEY_FILE) Path path)
            throws IOException {
        print("key file " + path + " made, with key " + file(path).create());
    }

    @Command(name = "add-local-version", description = "Add a key to a key file, which rotate-kek then wraps with.")
    void addLocalVersion(
            @Option(names = "--file", required = true, paramLabel = "FILE", description = KEY_FILE) Path path)
            throws IOException {
        print("key " + file(path).addVersion() + " added to " + path);
    }

    @Command(name = "trim-local", description = "Remove all keys of a key file but the newest.")
    void trimLocal(@Option(names = "--file", required = true, paramLabel = "FILE", description = KEY_FILE) Path path)
            throws IOException {
        print("keys removed from " + path + ": " + String.join(", ", file(path).removeOldVersions()));
    }

    private static String ask(MemberConnection member, String method) throws IOException {
        try (MemberClient client = member.open()) {
            return client.text(KeyringRequests.SERVICE + "/" + method);
        }
    }

    private static LocalKeyFile file(Path path) {
        return new LocalKeyFile(path, new SecureRandom(), InstantSource.system());
    }

    private void print(String text) {
        out.println(text.stripTrailing());
    }
}
