package io.garboard.server.config;

import io.garboard.config.TextFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads variables by the rules of systemd's {@code EnvironmentFile}. A line may also begin with {@code export}. */
public final class EnvironmentFile {

    /** Matches an assignment, or any other line. A value may span lines inside quotes, or after a backslash. */
    private static final Pattern LINE = Pattern.compile(
            "\\h*(?:export\\h+)?(?<name>\\w+)\\h*=\\h*"
                    + "(?:'(?<single>[^']*)'|\"(?<double>(?:[^\"\\\\]|\\\\.)*+)\")?\\h*"
                    + "(?<plain>(?:[^\\\\\n]|\\\\.)*+)"
                    + "|[^\n]+",
            Pattern.DOTALL);

    private EnvironmentFile() {}

    public static Map<String, String> read(Path file) throws IOException {
        Map<String, String> variables = new HashMap<>();
        Matcher line = LINE.matcher(TextFiles.read(file).replaceAll("\r\n?", "\n"));
        while (line.find()) {
            String name = line.group("name");
            if (name == null) {
                continue;
            }
            String plain = line.group("plain");
            if (plain.startsWith("\"") || plain.startsWith("'")) {
                throw new IOException(
                        name + " in " + file + " has an unmatched quote: put the whole value in one pair of quotes");
            }
            String quoted = line.group("double") == null
                    ? Objects.requireNonNullElse(line.group("single"), "")
                    : line.group("double").replaceAll("\\\\(?:\n|([\"\\\\`$]))", "$1");
            variables.put(name, quoted + plain.stripTrailing().replaceAll("\\\\(?:\n|(.))", "$1"));
        }
        if (variables.isEmpty()) {
            throw new IOException(file + " sets no variable: leave it out, or give a YAML file as --config-file");
        }
        return variables;
    }
}
