package io.garboard.core.task;

import static org.jetbrains.lincheck.datastructures.ManagedStrategyGuaranteeKt.forClasses;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jetbrains.kotlinx.lincheck.Actor;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionScenario;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Validate;
import org.jetbrains.lincheck.datastructures.verifier.EpsilonVerifier;

/**
 * A few actions on shared state, each on its own thread, under Lincheck's model checker. It switches threads at
 * accesses to shared memory, fewest switches first. The order is the same in every run, and a failure prints its
 * interleaving. {@code -Dinterleavings=N} tries N times as many.
 *
 * <p>A subclass is public, and its constructor builds the state anew for each interleaving.
 */
public abstract class Race {

    public interface Action {
        void run() throws Exception;
    }

    private final List<Action> actions = new ArrayList<>();
    private Action check = () -> {};
    private volatile Throwable failure;

    /** Sets the actions, one for each thread. */
    protected final void together(Action... ofThreads) {
        actions.addAll(List.of(ofThreads));
    }

    /** Sets what runs once all actions have ended. */
    protected final void then(Action assertions) {
        check = assertions;
    }

    /** Called by Lincheck, which would take an exception for a result. */
    public final void act(int thread) {
        try {
            actions.get(thread).run();
        } catch (Exception | AssertionError e) {
            failure = e;
        }
    }

    @Validate
    public final void validate() throws Exception {
        if (failure != null) {
            throw new AssertionError(failure);
        }
        check.run();
    }

    /** Tries this many interleavings with each action as the first. */
    public static void explore(Class<? extends Race> race, int interleavings) throws ReflectiveOperationException {
        List<List<Actor>> threads = new ArrayList<>();
        Race sample = race.getConstructor().newInstance();
        while (threads.size() < sample.actions.size()) {
            threads.add(List.of(new Actor(race.getMethod("act", int.class), List.of(threads.size()))));
        }
        ModelCheckingOptions options = new ModelCheckingOptions().iterations(0);
        // Lincheck always starts with the first thread, so each action takes that place once.
        for (int i = 0; i < threads.size(); i++) {
            options.addCustomScenario(new ExecutionScenario(List.of(), List.copyOf(threads), List.of(), null));
            Collections.rotate(threads, 1);
        }
        options.invocationsPerIteration(interleavings * Integer.getInteger("interleavings", 1))
                // By default, a loop of a few rounds counts as spinning, and the forced switch hides interleavings.
                .enableAwaitLoopsAnalysis(false)
                .loopBound(10_000)
                .loopIterationsBeforeThreadSwitch(1_000)
                .verifier(EpsilonVerifier.class)
                .minimizeFailedScenario(false)
                .addGuarantee(forClasses(Race::sharesNothing).allMethods().ignore())
                .addGuarantee(forClasses(Race::isAtomicFake).allMethods().treatAsAtomic())
                // The first run instruments the classes, which can outlast the default on a busy machine.
                .invocationTimeout$lincheck(300_000)
                .check(race);
    }

    /** Switching threads inside these would only multiply the interleavings. */
    private static boolean sharesNothing(String className) {
        return className.startsWith("com.google.protobuf.")
                || className.startsWith("io.garboard.etcd.")
                || className.startsWith("io.garboard.core.row.")
                || className.equals("io.garboard.encryption.cipher.EncryptedValue")
                || className.startsWith("org.");
    }

    private static boolean isAtomicFake(String className) {
        return className.startsWith("io.garboard.core.storage.InMemoryStorage")
                || className.startsWith("io.garboard.core.watch.FakeHistory");
    }
}
