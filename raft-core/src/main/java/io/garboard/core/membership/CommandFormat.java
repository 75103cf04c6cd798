package io.garboard.core.membership;

import com.google.protobuf.MessageLite;
import io.garboard.core.command.Command;
import io.garboard.core.encryption.rules.KeyPrefixes;
import java.util.function.ToIntFunction;

/**
 * The version of the command set that a release can apply. It increases with each release that adds a command or a
 * field, because a member that ignored an unknown field would silently diverge. A command is proposed only if the
 * cluster's agreed format ({@link ClusterMembership#commandFormat}) includes it. The agreed format is the highest that
 * all members support, and never decreases. A release that does not support it refuses to start.
 *
 * @param known the highest format that this release supports
 * @param neededBy returns the lowest format that includes a {@link Command} or a
 *     {@link io.garboard.core.command.MembershipChange}; thread-safe
 */
public record CommandFormat(int known, ToIntFunction<MessageLite> neededBy) {

    /** The command format that every release supports. */
    public static final int FIRST = 1;

    /** The command format that adds users, roles and downgrades. */
    private static final int SECOND = 2;

    /** The command format that adds the {@code BackupMark} command. */
    public static final int THIRD = 3;

    /** The command format that adds prefix quotas and the reserve above the storage quota. */
    public static final int FOURTH = 4;

    /** The command format that adds wildcards in encrypted prefixes. */
    public static final int FIFTH = 5;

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
