package io.garboard.core.auth;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How clients authenticate.
 *
 * @param signedTokens null to use {@link SimpleTokens}
 * @param tokenTtl how long a simple token stays valid after its last use
 * @param certificates whether a client certificate's common name is a user name ({@code --client-cert-auth})
 */
public record AuthConfig(
        PasswordHasher passwords, @Nullable SignedTokens signedTokens, Duration tokenTtl, boolean certificates) {}
