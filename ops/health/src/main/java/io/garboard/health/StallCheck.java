package io.garboard.health;

import io.garboard.core.task.StallDetector;
import java.util.function.Consumer;

/** Finds the loops of this process that have work and make no progress. */
public record StallCheck(String memberName) implements Check {

    @Override
    public void run(Consumer<Problem> found) {
        for (String loop : StallDetector.stalledLoops()) {
            found.accept(ProblemCode.LOOP_STALLED
                    .of("The " + loop + " loop of " + memberName + " has work, and has made no progress for "
                            + StallDetector.STALLED_SECONDS + " s or more")
                    .about(loop));
        }
    }
}
