package io.garboard.server.flags;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Recognizes an unknown key or variable as a misspelt setting. A match fails the start, so it is much closer than one of
 * {@link Suggestions}: other tools have variables such as {@code ETCD_CLUSTER_SIZE} and {@code ETCD_CONF_FILE}.
 */
public final class NearMisses {

    /** A name with this many letters is recognized after two typing errors, and a shorter one after one. */
    private static final int LONG_NAME_LETTERS = 14;

    /** Names that are no typing errors, but kube-apiserver's, an old etcd's, or a guess. */
    private static final List<Map.Entry<String, String>> OTHER_NAMES = List.of(
            Map.entry("encrypt(ion)?(provider)?(conf|cfg).*", "encryption-config"),
            Map.entry("backups?(conf|cfg).*", "backup-config"),
            Map.entry("(client)?cafile", "trusted-ca-file"),
            Map.entry("peercafile", "peer-trusted-ca-file"));

    private NearMisses() {}

    /** Returns the name that {@code typed} misspells. Case and separators do not count. */
    public static Optional<String> among(String typed, Collection<String> names) {
        String letters = letters(typed);
        return names.stream()
                .filter(name -> Suggestions.distance(letters, letters(name))
                        <= (letters(name).length() < LONG_NAME_LETTERS ? 1 : 2))
                .min(Comparator.comparingInt((String name) -> Suggestions.distance(letters, letters(name)))
                        .thenComparing(Comparator.naturalOrder()));
    }

    /** Returns the flag that {@code typed} stands for. */
    public static Optional<Flag> flag(String typed) {
        return among(typed, ServerFlags.names())
                .or(() -> OTHER_NAMES.stream()
                        .filter(other -> letters(typed).matches(other.getKey()))
                        .map(Map.Entry::getValue)
                        .findFirst())
                .map(ServerFlags::get);
    }

    /**
     * Returns whether the server would run without a protection, or without a setting of its own, if {@code text} were
     * ignored. For etcd's other flags this is false: they get a warning, so that etcd's files keep working.
     *
     * @param inForce the settings that take effect
     */
    public static boolean isLost(Flag meant, String text, FlagValues inForce) {
        boolean matters = meant.isOwn()
                || meant.name().equals("config-file")
                || (meant.section() == Flag.Section.SECURITY && meant.effect() == Flag.Effect.SUPPORTED);
        // The CA alone makes peers present a certificate.
        boolean isImplied = meant.name().equals("peer-client-cert-auth") && !inForce.isDefault("peer-trusted-ca-file");
        return matters
                && !text.isEmpty()
                && !text.equals(meant.defaultText())
                && inForce.isDefault(meant.name())
                && !isImplied;
    }

    private static String letters(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
    }
}
