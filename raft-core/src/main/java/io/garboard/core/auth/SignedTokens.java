package io.garboard.core.auth;

import org.jspecify.annotations.Nullable;

/**
 * Self-contained tokens (JWT) that carry a user name and an auth revision. Any change of users or roles invalidates
 * them for reading and writing keys. A change of the user's password invalidates them for every request. Thread-safe; no
 * method blocks.
 */
public interface SignedTokens {

    /** Returns a new token for the user, or null if this member can only verify tokens. */
    @Nullable
    String sign(AuthInfo user);

    /** Returns the token's claims, or null if it is malformed or its signature is invalid. */
    @Nullable
    Claims parse(String token);

    /** The claims of a token with a valid signature. */
    interface Claims {
        /** Returns the user, or null if the token has expired or is not valid yet. */
        @Nullable
        AuthInfo user();
    }
}
