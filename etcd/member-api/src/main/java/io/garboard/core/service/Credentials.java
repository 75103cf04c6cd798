package io.garboard.core.service;

import org.jspecify.annotations.Nullable;

/** The auth token of a request, in addition to its {@link Caller}. Used only if authentication is on. Thread-safe. */
@FunctionalInterface
public interface Credentials {

    Credentials NONE = () -> null;

    /** Returns the auth token as the client sent it, or null if there is none. */
    @Nullable
    String token();
}
