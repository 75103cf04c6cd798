package io.garboard.lifecycle.selfmanaged;

import io.garboard.core.peer.wire.ManagedStatus;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A member's record of the outcome of a one-time setting, which is {@code restore} or {@code continue-from}. The
 * {@code marker} appears in file names and peer messages, so its format must not change.
 */
public record Decision(String marker) {

    private static final String CONTINUE_FROM = "continue-from-";

    /** A marker whose id is a float in YAML. The groups: the kind with the sign, the number, the values' hash. */
    private static final Pattern FLOAT_ID =
            Pattern.compile("((?:rejected-|leaderless-)?(?:restore|continue-from)--?)([1-9]\\d*[eE]\\d+)(\\.\\w+)?");

    public static Decision restore(String id) {
        return new Decision("restore-" + id);
    }

    static Decision continueFrom(String id) {
        return new Decision(CONTINUE_FROM + id);
    }

    Decision withValues(String values) {
        return new Decision(marker + "." + Integer.toHexString(values.hashCode()));
    }

    Decision rejected() {
        return new Decision("rejected-" + marker);
    }

    Decision leaderless() {
        return new Decision("leaderless-" + marker);
    }

    /** Whether this marker records that a {@code continue-from} setting was carried out, rather than dismissed. */
    boolean hasForcedCluster() {
        return marker.startsWith(CONTINUE_FROM) && marker.contains(".");
    }

    /** Whether a setting with this id was carried out with values other than {@code values}. */
    boolean hadOtherValues(Decision values, Collection<String> recorded) {
        return !values.isIn(recorded)
                && spellings().stream().anyMatch(own -> recorded.stream().anyMatch(each -> each.startsWith(own + ".")));
    }

    public boolean isIn(Collection<String> recorded) {
        return spellings().stream().anyMatch(recorded::contains);
    }

    /**
     * Returns the markers under which this decision may be recorded. Up to 0.5.0, an id such as 12e45678 was recorded as
     * Infinity. Such a record does not tell which id it was, so it stands for all of them: none may run twice.
     */
    public List<String> spellings() {
        Matcher id = FLOAT_ID.matcher(marker);
        return id.matches() && Double.isInfinite(Double.parseDouble(id.group(2)))
                ? List.of(marker, id.replaceFirst("$1Infinity$3"))
                : List.of(marker);
    }

    public boolean isRecordedBy(ManagedStatus member) {
        return isIn(member.getDecisionsList());
    }
}
