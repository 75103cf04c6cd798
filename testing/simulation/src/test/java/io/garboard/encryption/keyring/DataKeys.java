package io.garboard.encryption.keyring;

import io.garboard.encryption.keyring.UnwrappedKeyring.Seed;

/** Data keys without a key service, for the tests of other packages. */
public final class DataKeys {

    private DataKeys() {}

    public static Seed of(byte[] bytes) {
        return Seed.takeOver(bytes);
    }
}
