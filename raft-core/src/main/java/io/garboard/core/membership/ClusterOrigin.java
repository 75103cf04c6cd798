package io.garboard.core.membership;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the bootstrap or restore that a member's data comes from. Cluster and member ids cannot do that: they are
 * derived from flags, so they repeat. A component is 0 while unknown, and in data from earlier releases.
 *
 * @param restoreDigest the digest of the restored rows; equal on all machines that ran the same restore
 * @param nonce a random number, set by the log entry in which the first member publishes its name
 */
public record ClusterOrigin(long restoreDigest, long nonce) {

    public static final ClusterOrigin UNKNOWN = new ClusterOrigin(0, 0);

    private static final Pattern TEXT = Pattern.compile("([0-9a-f]{1,16})-([0-9a-f]{1,16})");

    /** Parses the output of {@link #toString}. Returns {@link #UNKNOWN} for any other text. */
    public static ClusterOrigin parse(@Nullable String text) {
        Matcher parts = TEXT.matcher(text == null ? "" : text);
        return parts.matches()
                ? new ClusterOrigin(
                        Long.parseUnsignedLong(parts.group(1), 16), Long.parseUnsignedLong(parts.group(2), 16))
                : UNKNOWN;
    }

    /** Returns whether the two origins certainly come from different bootstraps or restores. */
    public boolean conflictsWith(ClusterOrigin other) {
        if (restoreDigest != 0 && other.restoreDigest != 0 && restoreDigest != other.restoreDigest) {
            return true;
        }
        if (nonce != 0 && other.nonce != 0) {
            return nonce != other.nonce;
        }
        // A nonce without a digest means that the cluster was never restored, which conflicts with a restored origin.
        return (restoreDigest != 0 && other.restoreDigest == 0 && other.nonce != 0)
                || (other.restoreDigest != 0 && restoreDigest == 0 && nonce != 0);
    }

    /** Fills the unknown components from {@code other}. */
    public ClusterOrigin or(ClusterOrigin other) {
        return new ClusterOrigin(
                restoreDigest != 0 ? restoreDigest : other.restoreDigest, nonce != 0 ? nonce : other.nonce);
    }

    @Override
    public String toString() {
        return Long.toHexString(restoreDigest) + "-" + Long.toHexString(nonce);
    }
}
