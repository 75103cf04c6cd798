package io.garboard.proxy;

import java.util.Set;

/**
 * The CORS origins and host names that may use the HTTP endpoints and the JSON API.
 *
 * @param corsOrigins the allowed origins; {@code *} for all, empty if not configured (etcd's {@code --cors})
 * @param hostWhitelist host names accepted in plain-text HTTP requests; {@code *} or empty for all (etcd's
 *     {@code --host-whitelist})
 */
public record AccessRules(Set<String> corsOrigins, Set<String> hostWhitelist) {

    /** The rules when neither {@code --cors} nor {@code --host-whitelist} is set. */
    public static final AccessRules DEFAULT = new AccessRules(Set.of(), Set.of("*"));

    /** An origin that browsers never send, so it matches no page. */
    private static final String NO_ORIGIN = "";

    /** Returns rules that allow no cross-origin access, for a server that serves its own pages. */
    public static AccessRules ownPages(Set<String> hosts) {
        return new AccessRules(Set.of(NO_ORIGIN), hosts);
    }

    public AccessRules {
        corsOrigins = Set.copyOf(corsOrigins);
        hostWhitelist = Set.copyOf(hostWhitelist);
    }

    /** Returns whether the origin may read health, version and metrics. Any origin may if {@code --cors} is unset. */
    public boolean allowsOrigin(String origin) {
        return corsOrigins.isEmpty() || allowsApiOrigin(origin);
    }

    /** Returns whether the origin may use the JSON API, which requires a match in {@code --cors}. */
    public boolean allowsApiOrigin(String origin) {
        return corsOrigins.contains("*") || corsOrigins.contains(origin);
    }

    public boolean allowsHost(String host) {
        return hostWhitelist.isEmpty() || hostWhitelist.contains("*") || hostWhitelist.contains(host);
    }
}
