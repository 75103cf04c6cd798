package io.garboard.core.encryption.rules;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A set of key prefixes. A prefix may have wildcards, each of which matches the rest of a path segment. In settings, a
 * wildcard is a {@code *} before a slash. It is stored as the byte 0xFF, which never occurs in UTF-8, so it cannot be
 * confused with a literal prefix. Immutable.
 */
public final class KeyPrefixes {

    public static final KeyPrefixes NONE = of(List.of());

    private static final byte WILDCARD = (byte) 0xff;
    private static final String STORED_WILDCARD = "\u00ff/";
    private static final String WRITTEN_WILDCARD = "*/";

    private final ByteString[] prefixes;
    /** Each prefix up to its first wildcard. */
    private final byte[][] literals;

    private KeyPrefixes(List<ByteString> prefixes) {
        this.prefixes = prefixes.toArray(ByteString[]::new);
        this.literals = prefixes.stream()
                .map(prefix -> literalPart(prefix).toByteArray())
                .toArray(byte[][]::new);
    }

    /** Creates a set from prefixes in their stored form. An empty prefix matches every key. */
    public static KeyPrefixes of(List<ByteString> prefixes) {
        return new KeyPrefixes(prefixes);
    }

    /** Converts a prefix from a setting to its stored form, in which a wildcard is the byte 0xFF. */
    public static ByteString parse(String text) {
        return replace(ByteString.copyFromUtf8(text), WRITTEN_WILDCARD, STORED_WILDCARD);
    }

    /** Converts a stored prefix to the form used in settings; the inverse of {@link #parse}. */
    public static String text(ByteString prefix) {
        return replace(prefix, STORED_WILDCARD, WRITTEN_WILDCARD).toStringUtf8();
    }

    private static ByteString replace(ByteString bytes, String from, String to) {
        return ByteString.copyFrom(
                bytes.toString(StandardCharsets.ISO_8859_1).replace(from, to), StandardCharsets.ISO_8859_1);
    }

    public static boolean hasWildcard(ByteString prefix) {
        return literalPart(prefix).size() < prefix.size();
    }

    /** Returns the prefix up to its first wildcard. */
    public static ByteString literalPart(ByteString prefix) {
        int end = 0;
        while (end < prefix.size() && !isWildcard(prefix, end)) {
            end++;
        }
        return prefix.substring(0, end);
    }

    private static boolean isWildcard(ByteString prefix, int at) {
        return prefix.byteAt(at) == WILDCARD && at + 1 < prefix.size() && prefix.byteAt(at + 1) == '/';
    }

    public boolean isEmpty() {
        return prefixes.length == 0;
    }

    public boolean match(ByteString key) {
        return longestMatch(key) >= 0;
    }

    /** Returns how many bytes of the key the longest matching prefix covers, or -1 if none matches. */
    public int longestMatch(ByteString key) {
        int longest = -1;
        for (int i = 0; i < prefixes.length; i++) {
            if (begins(key, literals[i])) {
                int length = isLiteral(i) ? literals[i].length : matchLength(prefixes[i], key);
                longest = length <= key.size() ? Math.max(longest, length) : longest;
            }
        }
        return longest;
    }

    private boolean isLiteral(int index) {
        return literals[index].length == prefixes[index].size();
    }

    /**
     * Returns how many bytes of the key the prefix matches, or -1 on a mismatch. If the key ends before the prefix
     * does, the result exceeds the key's length.
     */
    private static int matchLength(ByteString prefix, ByteString key) {
        int at = 0;
        for (int i = 0; i < prefix.size(); i++) {
            if (isWildcard(prefix, i)) {
                at = segmentEnd(key, at);
            } else if (at == key.size()) {
                return at + 1;
            } else if (key.byteAt(at++) != prefix.byteAt(i)) {
                return -1;
            }
        }
        return at;
    }

    private static int segmentEnd(ByteString key, int from) {
        int end = from;
        while (end < key.size() && key.byteAt(end) != '/') {
            end++;
        }
        return end;
    }

    static boolean begins(ByteString bytes, byte[] start) {
        if (bytes.size() < start.length) {
            return false;
        }
        for (int i = start.length - 1; i >= 0; i--) {
            if (bytes.byteAt(i) != start[i]) {
                return false;
            }
        }
        return true;
    }

    /** Whether the key in the given part of the array begins with any of the prefixes. */
    public boolean match(byte[] bytes, int keyOffset, int keyLength) {
        for (int i = 0; i < literals.length; i++) {
            int length = literals[i].length;
            if (length <= keyLength && Arrays.equals(bytes, keyOffset, keyOffset + length, literals[i], 0, length)) {
                return isLiteral(i) || match(ByteString.copyFrom(bytes, keyOffset, keyLength));
            }
        }
        return false;
    }

    /**
     * Whether a range may contain a key that begins with any of the prefixes.
     *
     * @param rangeEnd as in etcd's requests: empty for a single key, one zero byte for all keys from {@code key} on
     */
    public boolean intersect(ByteString key, ByteString rangeEnd) {
        if (rangeEnd.isEmpty()) {
            return match(key);
        }
        boolean open = rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0;
        for (int i = 0; i < literals.length; i++) {
            boolean endsBefore = !open && compare(rangeEnd, literals[i]) <= 0;
            boolean startsAfter = compare(key, literals[i]) > 0 && !begins(key, literals[i]);
            if (!endsBefore && !startsAfter && (isLiteral(i) || open || seeksWithin(prefixes[i], key, rangeEnd))) {
                return true;
            }
        }
        return false;
    }

    private static boolean seeksWithin(ByteString prefix, ByteString key, ByteString rangeEnd) {
        ByteString next = seek(prefix, key);
        return next != null && ByteString.unsignedLexicographicalComparator().compare(next, rangeEnd) < 0;
    }

    /** Returns the key that a scan at {@code from} can skip to without missing a match, or null if none remains. */
    public static @Nullable ByteString seek(ByteString prefix, ByteString from) {
        int at = 0;
        int wildcardEnd = -1;
        for (int i = 0; i < prefix.size(); i++) {
            if (isWildcard(prefix, i)) {
                at = segmentEnd(from, at);
                if (at == from.size()) {
                    return from;
                }
                wildcardEnd = at;
                continue;
            }
            int order = at == from.size() ? -1 : Byte.compareUnsigned(from.byteAt(at), prefix.byteAt(i));
            if (order < 0) {
                return from.substring(0, at).concat(literalPart(prefix.substring(i)));
            }
            if (order > 0) {
                // '0' follows '/', so this is the first key after the wildcard's directory.
                return wildcardEnd < 0 ? null : from.substring(0, wildcardEnd).concat(ByteString.copyFromUtf8("0"));
            }
            at++;
        }
        return from;
    }

    private static int compare(ByteString bytes, byte[] other) {
        int common = Math.min(bytes.size(), other.length);
        for (int i = 0; i < common; i++) {
            int order = Byte.compareUnsigned(bytes.byteAt(i), other[i]);
            if (order != 0) {
                return order;
            }
        }
        return bytes.size() - other.length;
    }
}
