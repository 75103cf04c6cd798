package io.garboard.proxy;

import java.util.Set;

/**
 * The CORS origins and host names that may use the HTTP endpoints and the JSON API.
 *
 * @param corsOrigins the allowed origins; {@code *} for all, empty for none (etcd's {@code --cors})
 * @param hostWhitelist host names accepted in plain-text HTTP requests; {@code *} or empty for all (etcd's
 *     {@code --host-whitelist})
 */
public record AccessRules(Set<String> corsOrigins, Set<String> hostWhitelist) {

    /** The rules when neither {@code --cors} nor {@code --host-whitelist} is set. */
    public static final AccessRules DEFAULT = new AccessRules(Set.of(), Set.of("*"));

    /** Returns rules that allow no cross-origin access, for a server that serves its own pages. */
    public static AccessRules ownPages(Set<String> hosts) {
        return new AccessRules(Set.of(), hosts);
    }

    public AccessRules {
        corsOrigins = Set.copyOf(corsOrigins);
        hostWhitelist = Set.copyOf(hostWhitelist);
    }

    public boolean allowsOrigin(String origin) {
        return corsOrigins.contains("*") || corsOrigins.contains(origin);
    }

    public boolean allowsHost(String host) {
        return hostWhitelist.isEmpty() || hostWhitelist.contains("*") || hostWhitelist.contains(host);
    }
}
