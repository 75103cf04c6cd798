package io.garboard.server.config;

import io.garboard.config.CommaLists;
import io.garboard.core.auth.AuthConfig;
import io.garboard.core.auth.SignedTokens;
import io.garboard.proxy.auth.BcryptPasswords;
import io.garboard.proxy.auth.JwtTokens;
import io.garboard.server.flags.FlagException;
import io.garboard.server.flags.FlagValues;
import io.garboard.server.flags.GoLiterals;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the flags that configure user authentication.
 *
 * <p>Source: etcd's {@code server/auth/options.go}.
 */
final class AuthFlags {

    private static final Set<String> OPTIONS = Set.of("sign-method", "pub-key", "priv-key", "ttl");
    private static final Duration DEFAULT_TTL = Duration.ofMinutes(5);

    private AuthFlags() {}

    static AuthConfig read(FlagValues flags, List<String> warnings) throws ConfigException {
        long cost = flags.number("bcrypt-cost");
        if (cost < BcryptPasswords.COST_MIN || cost > BcryptPasswords.COST_MAX) {
            warnings.add("--bcrypt-cost " + cost + " is not between " + BcryptPasswords.COST_MIN + " and "
                    + BcryptPasswords.COST_MAX + "; using " + BcryptPasswords.COST_DEFAULT);
            cost = BcryptPasswords.COST_DEFAULT;
        }
        long ttlSeconds = flags.number("auth-token-ttl");
        return new AuthConfig(
                new BcryptPasswords((int) cost),
                tokens(flags.string("auth-token"), warnings),
                ttlSeconds == 0 ? DEFAULT_TTL : Duration.ofSeconds(ttlSeconds),
                flags.bool("client-cert-auth"));
    }

    /** Parses {@code --auth-token}. Returns null for the token type {@code simple}. */
    private static @Nullable SignedTokens tokens(String given, List<String> warnings) throws ConfigException {
        List<String> parts;
        try {
            parts = CommaLists.parse(given);
        } catch (IllegalArgumentException e) {
            throw new ConfigException("--auth-token: " + e.getMessage(), e);
        }
        String type = parts.isEmpty() ? "" : parts.get(0);
        if (type.equals("simple")) {
            return null;
        }
        if (!type.equals("jwt")) {
            throw new ConfigException(
                    "unknown --auth-token \"" + given + "\" (expected: simple, or jwt,sign-method=...,pub-key=...)");
        }
        Map<String, String> options = new LinkedHashMap<>();
        for (String part : parts.subList(1, parts.size())) {
            int equals = part.indexOf('=');
            if (equals <= 0 || options.put(part.substring(0, equals), part.substring(equals + 1)) != null) {
                throw new ConfigException("--auth-token: \"" + part + "\" is not one option=value, or given twice");
            }
        }
        // As in etcd, an option with an empty value counts as unset.
        options.values().removeIf(String::isEmpty);
        for (String option : options.keySet()) {
            if (!OPTIONS.contains(option)) {
                warnings.add("--auth-token: unknown option " + option + " is ignored");
            }
        }
        try {
            return JwtTokens.of(
                    options.getOrDefault("sign-method", ""),
                    path(options.get("pub-key")),
                    path(options.get("priv-key")),
                    options.containsKey("ttl") ? GoLiterals.parseDuration(options.get("ttl")) : DEFAULT_TTL,
                    System::currentTimeMillis);
        } catch (IOException | GeneralSecurityException | FlagException e) {
            throw new ConfigException("--auth-token: " + e.getMessage(), e);
        }
    }

    private static @Nullable Path path(@Nullable String text) {
        return text == null ? null : Path.of(text);
    }
}
