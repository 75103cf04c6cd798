package io.garboard.config;

import java.nio.file.Path;

/** Lets a configuration file name the files beside it. A plain relative path starts at the working directory. */
public final class ConfigDirectory {

    public static final String PREFIX = "$CONFIG_DIR/";

    private ConfigDirectory() {}

    /** Replaces {@value #PREFIX} at the start of {@code value} with the absolute path of the directory of {@code file}. */
    public static String expand(String value, String file) {
        return value.startsWith(PREFIX)
                ? Path.of(file).toAbsolutePath().resolveSibling(".").toString().replaceFirst("\\.$", "")
                        + value.substring(PREFIX.length())
                : value;
    }
}
