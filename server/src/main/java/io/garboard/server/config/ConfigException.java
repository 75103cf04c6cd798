package io.garboard.server.config;

import java.io.Serial;
import java.nio.file.Path;

/** Signals an invalid configuration. The message is for the operator, and is etcd's text where etcd has one. */
public sealed class ConfigException extends Exception {

    @Serial
    private static final long serialVersionUID = 1;

    public ConfigException(String message) {
        super(message);
    }

    public ConfigException(String message, Throwable cause) {
        super(message, cause);
    }

    /** The fault is in a cluster file, which a running member reads again, and reports on. */
    public static final class InClusterFile extends ConfigException {

        @Serial
        private static final long serialVersionUID = 1;

        private final transient Path file;

        InClusterFile(Path file, String message) {
            super(message);
            this.file = file;
        }

        public Path file() {
            return file;
        }
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
