package io.garboard.core.witness;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.row.KeyValueRow;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The names of the files for one membership: {@code witness_CLUSTER_VOTER-VOTER-REMOVED_NUMBER}. Two members can be
 * the only voters a second time, but only after a removal, so the count of removed members tells the two times apart.
 *
 * @param prefix the start of all names
 */
record Series(String prefix) {

    /** The start of the names of all clusters' files. */
    static final String PREFIX = "witness_";

    /** The number of the record that ends a series. No claim can follow it. */
    static final long LAST = 9_999_999_999L;

    private static final Pattern RECORD = Pattern.compile("(witness_\\w+_(\\w+)-(\\w+)-\\d+_)(\\d{10})");

    /** A record's name, taken apart. */
    record Name(Series series, List<Long> voters, long number) {

        static Optional<Name> parse(String name) {
            Matcher parts = RECORD.matcher(name);
            if (!parts.matches() || !(parts.group(2) + parts.group(3)).matches("[0-9a-f]{32}")) {
                return Optional.empty();
            }
            return Optional.of(new Name(
                    new Series(parts.group(1)),
                    List.of(Long.parseUnsignedLong(parts.group(2), 16), Long.parseUnsignedLong(parts.group(3), 16)),
                    Long.parseLong(parts.group(4))));
        }
    }

    /** Returns the start of the names of all series of a cluster. Its id alone would repeat after a restore. */
    static String prefixOfCluster(long clusterId, ClusterMembership members, String location) {
        String identity = Long.toHexString(clusterId) + " " + members.origin() + " " + location;
        return PREFIX + HexFormat.of().formatHex(KeyValueRow.sha256(identity.getBytes(UTF_8)), 0, 8) + "_";
    }

    static Series of(String prefixOfCluster, long one, long other, int removed) {
        return new Series(String.format(Locale.ROOT, "%s%016x-%016x-%d_", prefixOfCluster, one, other, removed));
    }

    String record(long number) {
        return String.format(Locale.ROOT, "%s%010d", prefix, number);
    }

    /** Returns the name of a member's file in the trial that precedes the record after {@code number}. */
    String trial(long number, long memberId, String stage) {
        return prefix + stage + "-" + number + "-" + Long.toHexString(memberId);
    }
}
