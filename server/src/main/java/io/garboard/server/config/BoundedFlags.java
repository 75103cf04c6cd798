package io.garboard.server.config;

import io.garboard.config.ListenUrl;
import io.garboard.server.flags.FlagValues;
import java.time.Duration;
import java.util.List;

/** Reads flags that accept only part of their type's range, and rejects other values. */
final class BoundedFlags {

    private BoundedFlags() {}

    static int number(FlagValues flags, String name, int min, int max) throws ConfigException {
        long given = flags.number(name);
        if (given < min || given > max) {
            throw new ConfigException("--" + name + " must be from " + min + " to " + max + " (set to " + given + ")");
        }
        return (int) given;
    }

    /** Returns the flag's value, which must not be negative, or {@code ifZero} if it is 0. */
    static int numberOr(FlagValues flags, String name, int ifZero) throws ConfigException {
        int given = number(flags, name, 0, Integer.MAX_VALUE);
        return given == 0 ? ifZero : given;
    }

    static Duration notNegative(FlagValues flags, String name) throws ConfigException {
        Duration given = flags.duration(name);
        if (given.isNegative()) {
            throw new ConfigException("--" + name + " must not be negative");
        }
        return given;
    }

    /** Returns the flag's duration, which must not be negative, or {@code ifZero} if it is 0. */
    static Duration durationOr(FlagValues flags, String name, Duration ifZero) throws ConfigException {
        Duration given = notNegative(flags, name);
        return given.isZero() ? ifZero : given;
    }

    /** Returns the flag's listen URLs. Rejects host names other than localhost, since their addresses can change. */
    static List<ListenUrl> listeners(FlagValues flags, String name) throws ConfigException {
        List<ListenUrl> urls = flags.urls(name);
        for (ListenUrl url : urls) {
            if (!url.isBindable()) {
                throw new ConfigException("expected IP in URL for binding (" + url + ")");
            }
        }
        return urls;
    }
}
