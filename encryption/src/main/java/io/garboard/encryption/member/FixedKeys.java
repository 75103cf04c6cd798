package io.garboard.encryption.member;

import io.garboard.encryption.keyring.UnwrappedKeyring;
import org.jspecify.annotations.Nullable;

/** A keyring source that never changes: either all keys are unwrapped from the start, or none ever will be. */
record FixedKeys(@Nullable UnwrappedKeyring keyring, String reason) implements UnwrappedKeyring.Source {

    @Override
    public boolean isUnwrapping() {
        return false;
    }
}
