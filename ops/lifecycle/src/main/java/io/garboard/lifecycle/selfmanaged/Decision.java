package io.garboard.lifecycle.selfmanaged;

import io.garboard.core.peer.wire.ManagedStatus;
import java.util.Collection;

/**
 * A member's record of the outcome of a one-time setting, which is {@code restore} or {@code continue-from}. The
 * {@code marker} appears in file names and peer messages, so its format must not change.
 */
public record Decision(String marker) {

    private static final String CONTINUE_FROM = "continue-from-";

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
        return !values.isIn(recorded) && recorded.stream().anyMatch(each -> each.startsWith(marker + "."));
    }

    public boolean isIn(Collection<String> recorded) {
        return recorded.contains(marker);
    }

    public boolean isRecordedBy(ManagedStatus member) {
        return isIn(member.getDecisionsList());
    }
}
