package io.garboard.core.membership;

import com.google.protobuf.MessageLite;
import io.garboard.core.command.Command;
import io.garboard.core.encryption.rules.KeyPrefixes;
import java.util.function.ToIntFunction;

/**
 * Which commands a release carries out, as a number that grows with every release that adds a kind of command, or a field to
 * one. Who does not know a field drops it, does something else than the others, and nobody notices. So a command goes into
 * the log only if the members have agreed on a format that has it ({@link ClusterMembership#commandFormat}): the lowest that
 * any of them knows, and never a lower one than before. A release that does not know that format does not start.
 *
 * @param known the highest format that this release carries out
 * @param neededBy the lowest format that a {@link Command}, or a {@link
 *     io.garboard.core.command.MembershipChange}, can be carried out with. Any thread
 */
public record CommandFormat(int known, ToIntFunction<MessageLite> neededBy) {

    /** What every release knows. */
    public static final int FIRST = 1;

    /** With users and roles, and with downgrades. */
    private static final int SECOND = 2;

    /** With backup marks. */
    public static final int THIRD = 3;

    /** With the quota's reserve and prefix quotas. */
    public static final int FOURTH = 4;

    /** With wildcards in encrypted prefixes. */
    public static final int FIFTH = 5;

    /** This release's. */
    public static final CommandFormat CURRENT = new CommandFormat(FIFTH, CommandFormat::formatOf);

    private static int formatOf(MessageLite entry) {
        if (entry instanceof Command command
                && command.hasEncryptionChange()
                && command.getEncryptionChange().getSecretPrefixesList().stream()
                        .anyMatch(KeyPrefixes::hasWildcard)) {
            return FIFTH;
        }
        if (entry instanceof Command command
                && (command.hasQuotaAlarm() || command.hasQuotaAlarmClear() || command.hasPrefixQuotas())) {
            return FOURTH;
        }
        if (entry instanceof Command command && command.hasBackupMark()) {
            return THIRD;
        }
        boolean isNew = entry instanceof Command command
                && (command.hasAuthChange()
                        || command.hasAuthToken()
                        || command.hasDowngrade()
                        || !command.getUser().isEmpty());
        return isNew ? SECOND : FIRST;
    }
}
