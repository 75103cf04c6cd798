package io.garboard.core.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class RequestContextTest {

    @Test
    void concurrentProposalsOnASharedContextAllSucceed() {
        AtomicReference<RequestContext> shared = new AtomicReference<>(RequestContext.INTERNAL.detached());
        Supplier<Integer> refusals = () -> {
            int refused = 0;
            for (int i = 0; i < 3_000_000; i++) {
                refused += Objects.requireNonNull(shared.get()).tryPropose() ? 0 : 1;
                shared.set(RequestContext.INTERNAL.detached());
            }
            return refused;
        };
        CompletableFuture<Integer> other = CompletableFuture.supplyAsync(refusals);
        assertThat(refusals.get() + other.join()).isZero();
    }
}
