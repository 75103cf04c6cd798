package io.garboard.lifecycle.selfmanaged;

import io.garboard.core.peer.wire.ManagedStatus;
import java.util.Collection;

/**
 * What a member has recorded about a one-time setting.
 *
 * @param marker its form in file names and between members, which must not change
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

    /** Whether a {@code continue-from} has forced a new cluster, and was not only dismissed. */
    boolean hasForcedCluster() {
        return marker.startsWith(CONTINUE_FROM) && marker.contains(".");
    }

    /** Whether this id was carried out with other values than these. */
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
