package io.garboard.proxy.http;

import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One check of {@code /livez} or {@code /readyz}.
 *
 * @param name the name in responses and in the check's sub-path
 * @param run completes with the failure's text, or "" on success; never exceptionally, unless it is canceled
 * @param advisory decides whether a failure is only reported, without failing the endpoint
 * @param omitted whether the check is left out of the response
 */
record HealthCheck(String name, Supplier<CompletableFuture<String>> run, Tolerance advisory, BooleanSupplier omitted) {

    HealthCheck(String name, Supplier<CompletableFuture<String>> run) {
        this(name, run, Tolerance.NONE, () -> false);
    }
}
