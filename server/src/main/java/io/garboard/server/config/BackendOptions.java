package io.garboard.server.config;

import io.garboard.config.TextFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The parsed {@code --backend-option} items, {@code [BACKEND:]KEY[@file]=VALUE}. Errors quote no secret. */
public final class BackendOptions {

    private static final Pattern ITEM =
            Pattern.compile("(?s)(?:(?<backend>[a-z][a-z0-9-]*):)?(?<key>[^=]+?)(?<file>@file)?=(?<value>.*)");

    /** An option's name. {@code backend} is empty if the option has no {@code BACKEND:} prefix. */
    private record Name(String backend, String key) {}

    private final Map<Name, String> values = new LinkedHashMap<>();
    private final List<String> secrets = new ArrayList<>();

    public BackendOptions(List<String> items) throws ConfigException {
        for (String item : items) {
            Matcher parts = ITEM.matcher(item);
            if (!parts.matches()) {
                throw new ConfigException(
                        "--backend-option number " + (values.size() + 1)
                                + " is not of the form key=value. Separate options with commas, and put a value that has commas in double quotes");
            }
            Name name = new Name(Objects.requireNonNullElse(parts.group("backend"), ""), parts.group("key"));
            String value = parts.group("file") == null ? parts.group("value") : read(name.key(), parts.group("value"));
            if (values.put(name, value) != null) {
                throw new ConfigException("--backend-option " + name.key() + " is given twice");
            }
        }
    }

    private String read(String key, String file) throws ConfigException {
        try {
            String secret = TextFiles.read(Path.of(file)).strip();
            if (secret.isEmpty()) {
                throw new IOException("it is empty");
            }
            secrets.add(secret);
            return secret;
        } catch (IOException e) {
            throw new ConfigException("--backend-option " + key + ": cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    /** Returns the options that have no {@code BACKEND:} prefix. */
    public Map<String, String> plain() {
        return named("");
    }

    /** Returns the options that are prefixed with the given backend's name. */
    public Map<String, String> named(String backend) {
        Map<String, String> options = new HashMap<>();
        values.forEach((name, value) -> {
            if (name.backend().equals(backend)) {
                options.put(name.key(), value);
            }
        });
        return options;
    }

    public List<String> backends() {
        return values.keySet().stream()
                .map(Name::backend)
                .filter(name -> !name.isEmpty())
                .distinct()
                .toList();
    }

    /** Masks the option values in {@code message} that were read from files, since they may be secrets. */
    public String redact(String message) {
        String text = message;
        for (String secret : secrets) {
            text = text.replace(secret, "xxxxx");
        }
        return text;
    }
}
