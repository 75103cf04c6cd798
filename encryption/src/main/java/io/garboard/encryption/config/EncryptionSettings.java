package io.garboard.encryption.config;

import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * How this member encrypts. The leader's settings are the cluster's.
 *
 * @param prefixes of keys whose values are encrypted, none of them empty or the beginning of another; none: what is
 *     encrypted gets decrypted
 * @param passKubernetes whether values that Kubernetes has encrypted itself ({@code k8s:enc:}) are stored as they are
 * @param rewrittenRowsPerSecond how fast stored values are brought into line, at most
 * @param awaitUnreachable how long a new epoch waits for members that are not reached, or have no key at all
 * @param rotateKekEvery how often it is looked whether the keyring has to be wrapped with a newer key of the key service;
 *     zero: it is only when asked
 * @param rotateDekEvery how old a data key becomes; zero: it is replaced only when asked
 * @param decryptedValuesMib the memory for values that were decrypted, so that they need not be again; 0 for none
 * @param administrators common names of client certificates that may look at the keyring and change it
 */
public record EncryptionSettings(
        List<String> prefixes,
        boolean passKubernetes,
        int rewrittenRowsPerSecond,
        Duration awaitUnreachable,
        Duration rotateKekEvery,
        Duration rotateDekEvery,
        int decryptedValuesMib,
        Set<String> administrators) {

    /** What is not configured. */
    public static final EncryptionSettings DEFAULT = new EncryptionSettings(
            List.of("/registry/secrets/"),
            false,
            500,
            Duration.ofSeconds(10),
            Duration.ZERO,
            Duration.ZERO,
            32,
            Set.of());

    public EncryptionSettings {
        prefixes = List.copyOf(prefixes);
        administrators = Set.copyOf(administrators);
        if (rewrittenRowsPerSecond < 1) {
            throw new IllegalArgumentException(
                    "rewrittenRowsPerSecond: " + rewrittenRowsPerSecond + " (expected: >= 1)");
        }
        if (decryptedValuesMib < 0) {
            throw new IllegalArgumentException("decryptedValuesMib: " + decryptedValuesMib + " (expected: >= 0)");
        }
    }
}
