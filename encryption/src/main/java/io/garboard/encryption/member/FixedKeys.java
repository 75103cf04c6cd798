package io.garboard.encryption.member;

import io.garboard.encryption.keyring.UnwrappedKeyring;
import org.jspecify.annotations.Nullable;

/** Keys that no key service changes: all are there from the beginning, or none will ever be. */
record FixedKeys(@Nullable UnwrappedKeyring keyring, String reason) implements UnwrappedKeyring.Source {

    @Override
    public boolean isUnwrapping() {
        return false;
    }
}
