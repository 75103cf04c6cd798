package io.garboard.console.health;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Finds that this member and one of another cluster were meant to be peers.
 *
 * @param foreignCaller who was turned away in the last moments, and why
 */
public record SplitCheck(Supplier<Optional<String>> foreignCaller) implements Check {

    @Override
    public void run(Consumer<Problem> found) {
        foreignCaller
                .get()
                .ifPresent(refusal -> found.accept(ProblemCode.CLUSTER_SPLIT
                        .of("A member of another cluster takes this member for its peer")
                        .about("peer")
                        .withError(refusal)));
    }
}
