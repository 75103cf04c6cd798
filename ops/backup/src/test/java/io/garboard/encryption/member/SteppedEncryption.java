package io.garboard.encryption.member;

import io.garboard.core.service.EncryptionService;
import io.garboard.encryption.config.EncryptionSettings;
import io.garboard.encryption.keyring.KeyringUnwrapper;
import java.util.Objects;

/** A member's encryption whose controller runs only when a test steps it. */
public final class SteppedEncryption {
    private SteppedEncryption() {}

    public static MemberEncryption create(
            EncryptionService core, EncryptionSettings settings, KeyringUnwrapper unwrapper) {
        return new MemberEncryption(core, settings, unwrapper);
    }

    public static void step(MemberEncryption encryption) throws InterruptedException {
        var unused = Objects.requireNonNull(encryption.controller).attempt();
    }
}
