package io.garboard.core.auth;

import io.garboard.core.service.Credentials;
import org.jspecify.annotations.Nullable;

/**
 * A client's token, parsed when its call arrived. The member's loops use only this form, because an exception there
 * halts the member. Expiry and revocation are checked at each use, so they also reach open streams.
 *
 * @param index the log entry that registered a simple token; -1 for any other token
 */
record ParsedToken(String token, long index, Identity identity) implements Credentials {

    @FunctionalInterface
    interface Identity {
        /** Returns the token's user, or null if the token is not valid now. */
        @Nullable
        AuthInfo in(AuthState state);
    }

    @Override
    public String toString() {
        return "a token";
    }
}
