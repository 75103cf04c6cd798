package io.garboard.encryption.keyring;

/** Gives a test in another package the step of a {@link KeyringUnwrapper} that has no thread. */
public final class SteppedUnwrapper {
    private SteppedUnwrapper() {}

    public static void step(KeyringUnwrapper unwrapper) {
        var unused = unwrapper.step();
    }
}
