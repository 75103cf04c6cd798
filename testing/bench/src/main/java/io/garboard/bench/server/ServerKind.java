package io.garboard.bench.server;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A server to benchmark: either a command that serves the etcd API, or the URLs of a running cluster.
 *
 * @param name the server's name in reports
 * @param command the start command, without the flags that the benchmark adds; empty for a running cluster
 * @param urls the client URLs of a running cluster; otherwise empty
 * @param flags extra flags for the command
 * @param environment extra environment variables for the command
 * @param encrypted whether the server is Garboard, and must encrypt the values of all workloads
 */
public record ServerKind(
        String name,
        List<String> command,
        List<String> urls,
        List<String> flags,
        Map<String, String> environment,
        boolean encrypted) {

    public ServerKind {
        command = List.copyOf(command);
        urls = List.copyOf(urls);
        flags = List.copyOf(flags);
        environment = Map.copyOf(environment);
    }

    private static final String WITH_USERS = "-users";
    private static final String OWN = "garboard";
    private static final String ENCRYPTED = "garboard-encrypted";

    /**
     * Parses {@code NAME=COMMAND}, {@code NAME=URL,URL}, or a name for this build: {@code garboard},
     * {@code garboard-encrypted} (with encryption) or {@code garboard-users} (with authentication).
     *
     * @param launcher the path of this build's launcher
     */
    public static ServerKind parse(String text, String launcher) {
        if (!text.equals(OWN) && !text.equals(ENCRYPTED) && !text.equals(OWN + WITH_USERS)) {
            return parse(text);
        }
        ServerKind own = parse(text + "=" + launcher);
        List<String> command = new ArrayList<>(own.command);
        command.add("server");
        return new ServerKind(text, command, own.urls, own.flags, own.environment, text.equals(ENCRYPTED));
    }

    /** Parses {@code name=command with arguments} or {@code name=http://host:port,http://host:port}. */
    public static ServerKind parse(String text) {
        int equals = text.indexOf('=');
        if (equals <= 0 || equals == text.length() - 1) {
            throw new IllegalArgumentException(
                    "'" + text + "' (expected: NAME=COMMAND or NAME=URL, as in etcd=/usr/bin/etcd)");
        }
        String name = text.substring(0, equals);
        String rest = text.substring(equals + 1).strip();
        if (rest.startsWith("http://") || rest.startsWith("https://")) {
            return new ServerKind(name, List.of(), List.of(rest.split(",", -1)), List.of(), Map.of(), false);
        }
        // Do not split the path of an existing executable, which may contain spaces.
        List<String> command = Files.isExecutable(Path.of(rest)) ? List.of(rest) : List.of(rest.split(" +", -1));
        return new ServerKind(name, command, List.of(), List.of(), Map.of(), false);
    }

    /** Returns a copy whose extra flags and environment variables are replaced by the given ones. */
    public ServerKind with(List<String> moreFlags, Map<String, String> moreEnvironment) {
        return new ServerKind(name, command, urls, moreFlags, moreEnvironment, encrypted);
    }

    /** Returns whether to enable authentication, which a name that ends in {@code -users} requests. */
    public boolean hasUsers() {
        return name.endsWith(WITH_USERS);
    }

    public boolean isExternal() {
        return command.isEmpty();
    }
}
