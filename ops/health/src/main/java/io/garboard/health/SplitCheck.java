package io.garboard.health;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Reports a split cluster when a member of another cluster contacts this member as its peer.
 *
 * @param foreignCaller describes a recently rejected peer, and why it was rejected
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
