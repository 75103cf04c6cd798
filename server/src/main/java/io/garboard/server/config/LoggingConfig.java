package io.garboard.server.config;

import io.garboard.server.flags.FlagValues;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * The log's level, format and outputs.
 *
 * @param level etcd's names: debug, info, warn, error, dpanic, panic, fatal
 * @param outputs stderr, stdout, or paths; at least one
 * @param sampled whether repeated similar lines are dropped after the first ones
 * @param rotation how the one file among the outputs is rotated; null for no rotation
 */
public record LoggingConfig(
        String level,
        Format format,
        List<String> outputs,
        boolean sampled,
        @Nullable Rotation rotation) {

    private static final List<String> LEVELS = List.of("debug", "info", "warn", "error", "dpanic", "panic", "fatal");
    private static final String DEFAULT = "default";

    public enum Format {
        JSON,
        CONSOLE
    }

    /**
     * The rotation and retention of log files.
     *
     * @param maxSizeMegabytes a file is rotated before it grows larger than this
     * @param maxAgeDays older files are deleted; 0 for never
     * @param maxBackups how many rotated files are kept; 0 for no limit
     * @param localTime whether the names of rotated files use the system's time zone instead of UTC
     * @param compress whether rotated files are compressed with gzip
     */
    public record Rotation(int maxSizeMegabytes, int maxAgeDays, int maxBackups, boolean localTime, boolean compress) {}

    public LoggingConfig {
        outputs = List.copyOf(outputs);
    }

    /** Checks the flags as etcd's {@code setupLogging} does. */
    static LoggingConfig of(FlagValues flags) throws ConfigException {
        String logger = flags.string("logger");
        if (logger.equals("capnslog")) {
            throw new ConfigException("--logger=capnslog is removed in v3.5");
        }
        if (!logger.equals("zap")) {
            throw new ConfigException("unknown logger option \"" + logger + "\"");
        }
        String given = flags.string("log-level");
        String level = given.isEmpty() ? "info" : given.toLowerCase(Locale.ROOT);
        if (!LEVELS.contains(level)) {
            throw new ConfigException("unknown level \"" + given + "\"; supported: " + String.join(", ", LEVELS));
        }
        List<String> outputs = outputs(flags.strings("log-outputs"));
        return new LoggingConfig(
                level,
                format(flags.string("log-format")),
                outputs,
                !flags.bool("disable-log-sampling"),
                rotation(flags, outputs));
    }

    private static Format format(String text) throws ConfigException {
        return switch (text) {
            case "", "json" -> Format.JSON;
            case "console", "text" -> Format.CONSOLE;
            default -> throw new ConfigException("unknown log format: " + text + ", supported values json, console");
        };
    }

    private static List<String> outputs(List<String> given) throws ConfigException {
        if (given.size() > 1 && given.contains(DEFAULT)) {
            throw new ConfigException("multi logoutput for \"default\" is not supported yet");
        }
        if (given.contains("systemd/journal")) {
            throw new ConfigException(
                    "--log-outputs=systemd/journal is not supported: systemd takes stderr to the journal");
        }
        return given.isEmpty() || given.contains(DEFAULT) ? List.of("stderr") : given;
    }

    private static @Nullable Rotation rotation(FlagValues flags, List<String> outputs) throws ConfigException {
        if (!flags.bool("enable-log-rotation")) {
            return null;
        }
        long files = outputs.stream()
                .filter(output -> !output.equals("stderr") && !output.equals("stdout"))
                .count();
        if (files != 1) {
            throw new ConfigException(
                    "--log-outputs requires a single file path when --log-rotate-config-json is defined");
        }
        Map<?, ?> json = parseJson(flags.string("log-rotation-config-json"));
        int maxSizeMegabytes = number(json, "maxsize");
        return new Rotation(
                maxSizeMegabytes == 0 ? 100 : maxSizeMegabytes,
                number(json, "maxage"),
                number(json, "maxbackups"),
                Boolean.TRUE.equals(json.get("localtime")),
                Boolean.TRUE.equals(json.get("compress")));
    }

    private static Map<?, ?> parseJson(String text) throws ConfigException {
        Object document;
        try {
            // JSON is a subset of YAML, so the YAML parser reads it.
            document = new Load(LoadSettings.builder().build()).loadFromString(text);
        } catch (YamlEngineException e) {
            throw new ConfigException("improperly formatted log rotation config: " + e.getMessage(), e);
        }
        if (document == null) {
            return Map.of();
        }
        if (document instanceof Map<?, ?> map) {
            // etcd's JSON parser matches keys in any case.
            Map<String, Object> fields = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            map.forEach((key, value) -> fields.put(String.valueOf(key), value));
            return Collections.unmodifiableMap(fields);
        }
        throw new ConfigException("invalid log rotation config: expected a mapping of keys to values");
    }

    /** Returns the non-negative integer under {@code key}, or 0 if the key is missing. */
    private static int number(Map<?, ?> json, String key) throws ConfigException {
        Object value = json.get(key);
        if (value == null) {
            return 0;
        }
        if (value instanceof Integer number && number >= 0) {
            return number;
        }
        throw new ConfigException("invalid log rotation config: " + key + ": " + value + " (expected: a number >= 0)");
    }
}
