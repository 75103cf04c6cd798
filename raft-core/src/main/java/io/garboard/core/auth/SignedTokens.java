package io.garboard.core.auth;

import org.jspecify.annotations.Nullable;

/**
 * Self-contained tokens (JWT) that carry a user name and an auth revision. Any change of users or roles invalidates
 * them for reading and writing keys. As in etcd, administrative requests check only the user name. Thread-safe; no
 * method blocks.
 */
public interface SignedTokens {

    /** Returns a new token for the user, or null if this member can only verify tokens. */
    @Nullable
    String sign(AuthInfo user);

    /** Returns the token's user, or null if the signature is invalid or the token has expired. */
    @Nullable
    AuthInfo verify(String token);
}
