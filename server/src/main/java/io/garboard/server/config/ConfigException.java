package io.garboard.server.config;

import java.io.Serial;

/** Signals an invalid configuration. The message is for the operator, and is etcd's text where etcd has one. */
public final class ConfigException extends Exception {

    @Serial
    private static final long serialVersionUID = 1;

    public ConfigException(String message) {
        super(message);
    }

    public ConfigException(String message, Throwable cause) {
        super(message, cause);
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
