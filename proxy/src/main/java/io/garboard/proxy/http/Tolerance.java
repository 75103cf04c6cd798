package io.garboard.proxy.http;

/** Decides whether a health check passes as degraded when it finds something wrong. */
@FunctionalInterface
public interface Tolerance {

    Tolerance NONE = strict -> false;

    /** Decides for a request with or without the parameter {@code strict}. */
    boolean passes(boolean strict);
}
