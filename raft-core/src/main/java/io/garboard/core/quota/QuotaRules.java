package io.garboard.core.quota;

import com.google.protobuf.ByteString;
import io.garboard.core.command.Command;
import io.garboard.core.command.QuotaAlarm;
import io.garboard.core.command.Restriction;
import java.util.function.Predicate;

/**
 * What the apply loop refuses under a NOSPACE alarm. It must not change: members of every release apply the same log. This release
 * proposes no restrictions, and leaves the rest to {@link Admission}.
 */
public final class QuotaRules {

    private QuotaRules() {}

    /** For puts, transactions and lease grants. */
    public static boolean refuses(QuotaAlarm alarm, Command command, Predicate<ByteString> exists) {
        if (alarm.getKubernetesPrefixesCount() == 0) {
            return command.hasLeaseGrant() || Writes.anyPut(command, (put, guarded) -> true);
        }
        return !Writes.isCompactionClaim(command)
                && Writes.anyPut(command, (put, guarded) -> {
                    ByteString key = put.getKey();
                    return alarm.getKubernetesPrefixesList().stream()
                                    .noneMatch(prefix -> !prefix.isEmpty() && key.startsWith(prefix))
                            || alarm.getRestrictionsList().stream()
                                    .anyMatch(restriction -> covers(restriction, key)
                                            && (restriction.getUpdates() || !(guarded || exists.test(key))));
                });
    }

    private static boolean covers(Restriction restriction, ByteString key) {
        return restriction.getSingleKey()
                ? key.equals(restriction.getPrefix())
                : key.startsWith(restriction.getPrefix());
    }
}
