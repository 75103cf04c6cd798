package io.garboard.encryption.config;

import java.util.List;
import java.util.regex.Pattern;

/** Reads a key prefix as people type it. One that would match no key must not pass, since nothing would tell. */
final class TypedPrefixes {

    private record Mistake(Pattern pattern, String advice) {
        Mistake(String regex, String advice) {
            this(Pattern.compile(regex), advice);
        }
    }

    private static final List<Mistake> MISTAKES = List.of(
            new Mistake("^\\**$", "an empty prefix would be every key; name what is to be encrypted"),
            new Mistake(
                    "[\\p{Pi}\\p{Pf}\\u201a\\u201e]|^[\"'`]|[\"'`]$",
                    "its quotation marks would be part of the key. Remove them, or use straight ones"),
            new Mistake(
                    "\\p{Cf}|^[\\s\\p{Z}]|[\\s\\p{Z}]$",
                    "it has an invisible character, or a space at one end. Type it anew"),
            new Mistake("[\\s\\p{Z},;]/|[,;]$", "give each prefix an item of its own, without a separator"),
            new Mistake(
                    "^\\^|\\.\\*|\\*\\*/|\\*[^*/]|\\{.*,.*}",
                    "it is no pattern. The only wildcard is one * before a slash, as in /*/configmaps/"),
            new Mistake("^registry/", "Kubernetes' keys begin with a slash, as in /registry/configmaps/"),
            new Mistake(
                    "^/registry/[^/]*[A-Z]",
                    "Kubernetes' keys have resources in lower case, as in /registry/configmaps/"),
            // Secrets are encrypted anyway, so that name does no harm.
            new Mistake(
                    "^(?![Ss]ecrets?$)([a-z0-9]+s(\\.[a-z0-9.-]+)?|([A-Z][a-z]+)+|config[Mm]aps?|cm)$",
                    "it looks like a resource's name. Write the start of its keys, as in /registry/configmaps/ or"
                            + " /registry/GROUP/PLURAL/. If keys do begin with this text, add a * to it"));

    private TypedPrefixes() {}

    /**
     * Returns the prefix without trailing stars, which add nothing to a prefix.
     *
     * @throws IllegalArgumentException if it is probably not the start of the keys that were meant
     */
    static String read(String typed) {
        for (Mistake mistake : MISTAKES) {
            if (mistake.pattern.matcher(typed).find()) {
                throw new IllegalArgumentException("prefix '" + typed + "': " + mistake.advice);
            }
        }
        return typed.replaceFirst("\\*+$", "");
    }
}
