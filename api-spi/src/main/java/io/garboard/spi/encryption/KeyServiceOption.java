package io.garboard.spi.encryption;

import org.jspecify.annotations.Nullable;

/**
 * An option that a provider supports: a key beside {@code provider:} in the encryption configuration.
 *
 * <p>An option must never hold a secret, since configurations are printed, copied and mailed. Read tokens and PINs from
 * a file or an environment variable that an option names.
 *
 * @param name the option's name, in camel case with the unit last ({@code keyFile}, {@code renewBeforeSeconds})
 * @param defaultValue the default, as an operator would write it; empty for none; null if the option is required
 * @param description one sentence that gives the option's effect, unit and range
 */
public record KeyServiceOption(String name, @Nullable String defaultValue, String description) {

    public KeyServiceOption {
        if (!name.matches("[a-z][a-zA-Z0-9]{0,63}")) {
            throw new IllegalArgumentException(
                    "option name: '" + name + "' (expected: camel case, 1 to 64 characters)");
        }
    }

    /** Creates an option that the operator must set. */
    public static KeyServiceOption required(String name, String description) {
        return new KeyServiceOption(name, null, description);
    }

    /** Creates an option with a default value. */
    public static KeyServiceOption optional(String name, String defaultValue, String description) {
        return new KeyServiceOption(name, defaultValue, description);
    }
}
