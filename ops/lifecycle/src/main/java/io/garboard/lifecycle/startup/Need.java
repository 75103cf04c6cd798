package io.garboard.lifecycle.startup;

import io.garboard.core.member.MembershipControl;
import io.garboard.core.peer.Survey;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;

/** What the {@link Lifecycle} needs from its process. The process provides it, and calls {@code then} for the next. */
public sealed interface Need {

    interface Next {
        Need get() throws IOException;
    }

    interface Answer<T> {
        Need with(T answer) throws IOException;
    }

    interface Started {
        Need with(MembershipControl member, boolean mayHaveLostDisk) throws IOException;
    }

    /** An import or conversion follows: check the flags, and serve probes until the next of these or a Configure. */
    record Probes(Supplier<String> activity, Next then) implements Need {}

    /** The directory is locked, and is expected to use {@code backend}: say who manages the membership. */
    record Configure(String backend, Answer<Mode> then) implements Need {}

    /** Respond on the peer port for {@code waiter}, as long as the needs are AskPeers and Pause. */
    record Listen(Waiter<?> waiter, Next then) implements Need {}

    /** With {@code anyMode}, running members that are not self-managed respond too, with a shorter status. */
    record AskPeers(List<List<String>> targets, boolean anyMode, Answer<Survey> then) implements Need {}

    record Pause(long nanos, Next then) implements Need {}

    /** Start the member on {@link Lifecycle#open}'s storage, without serving clients. */
    record Open(Startup.Plan plan, Started then, Answer<Exception> failed) implements Need {}

    /** Serve clients from now on. */
    record Serve(Next then) implements Need {}

    /** Exit with {@code reason}, so that the supervisor starts the member again. */
    record Restart(String reason) implements Need {}

    /** Nothing follows. After a failed Open, the process exits with that failure. */
    record End() implements Need {}
}
