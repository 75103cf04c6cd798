package io.garboard.core.encryption.rules;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A set of key prefixes. A prefix may have wildcards, each of which matches the rest of a path segment. Settings write one as
 * {@code *} before a slash. It is stored as the byte 0xFF, which UTF-8 lacks, so no stored literal prefix is taken for one.
 * Immutable; any thread.
 */
public final class KeyPrefixes {

    /** No key has one of these. */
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

    /** The prefixes given, in their stored form; an empty one is every key's. */
    public static KeyPrefixes of(List<ByteString> prefixes) {
        return new KeyPrefixes(prefixes);
    }

    /** The stored form of a prefix from a setting. */
    public static ByteString parse(String text) {
        return replace(ByteString.copyFromUtf8(text), WRITTEN_WILDCARD, STORED_WILDCARD);
    }

    /** The reverse of {@link #parse}. */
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

    /** The prefix up to its first wildcard. */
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

    /** Whether the key begins with one of them. */
    public boolean match(ByteString key) {
        return longestMatch(key) >= 0;
    }

    /** How many bytes of the key the longest match takes; -1 if there is none. */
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

    /** -1 if they differ, and more than the key's length if the key ends first. */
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

    /** Whether {@code start} is how {@code bytes} begin. */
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

    /** As {@link #match(ByteString)}, for part of an array. */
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
     * Whether a range may hold a key that begins with one of them.
     *
     * @param rangeEnd as in etcd's requests: empty for the one key, a single zero byte for all from {@code key} on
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

    /** Where a scan from {@code from} may continue without missing a key under the prefix; null if there can be none. */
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
