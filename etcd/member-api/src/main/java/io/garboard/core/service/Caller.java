package io.garboard.core.service;

import java.util.Set;

/**
 * The client that makes a request.
 *
 * @param name the common name of a verified certificate; empty if there is none
 * @param address the connection's remote address, for the log
 * @param roles the caller's special privileges
 */
public record Caller(String name, String address, Set<Role> roles) {

    /** A privilege that the configuration grants to certificates by their common name. */
    public enum Role {
        /** May inspect and change the keyring. */
        KEYRING_ADMINISTRATOR
    }

    /** The caller of the member's own internal requests. */
    static final Caller MEMBER = new Caller("", "", Set.of());

    public Caller {
        roles = Set.copyOf(roles);
    }

    public boolean is(Role role) {
        return roles.contains(role);
    }
}
