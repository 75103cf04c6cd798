package io.garboard.core.mvcc;

import io.garboard.core.error.EtcdError;
import org.jspecify.annotations.Nullable;

/** The outcome of a request: either a response of type {@code T}, or an error for the client. */
public final class Result<T> {

    private final @Nullable T value;
    private final @Nullable EtcdError error;

    private Result(@Nullable T value, @Nullable EtcdError error) {
        this.value = value;
        this.error = error;
    }

    public static <T> Result<T> of(T value) {
        return new Result<>(value, null);
    }

    public static <T> Result<T> failed(EtcdError error) {
        return new Result<>(null, error);
    }

    public boolean isOk() {
        return error == null;
    }

    /** Returns the response. Throws unless {@link #isOk} is true. */
    public T value() {
        if (value == null) {
            throw new IllegalStateException("no value: " + error);
        }
        return value;
    }

    /** Returns this failure as a result of another type. Throws if this result is a success. */
    <U> Result<U> retyped() {
        if (error == null) {
            throw new IllegalStateException("no failure");
        }
        return failed(error);
    }

    public @Nullable EtcdError error() {
        return error;
    }

    @Override
    public String toString() {
        return error == null ? "ok" : error.name();
    }
}
