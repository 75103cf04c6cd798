package io.garboard.console.overview;

import io.garboard.console.wire.MemberHealth;
import io.garboard.console.wire.OverviewResponse;
import io.garboard.core.service.MetricNames;
import io.garboard.core.service.WitnessStatus;
import io.garboard.health.MetricReader;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.Supplier;

/** Produces the cluster overview's lines on redundancy, backups, encryption, space and certificates. Thread-safe. */
public record Facts(
        MetricReader metrics, boolean hasBackups, Supplier<MemberHealth> backupWriter, InstantSource clock) {

    /** This member's view of the witness, and the number of members that report it as ready. */
    record Witnessed(WitnessStatus own, long readyMembers) {}

    void addTo(OverviewResponse.Builder overview, int alarms, long voters, long reachable, Witnessed witness) {
        MemberHealth writer = backupWriter.get();
        overview.setBackupSavedMillis(writer.getBackupSavedMillis())
                .setEncrypted(metrics.value(MetricNames.ENCRYPTION_ENABLED) == 1)
                .setQuotaUsedBytes((long) metrics.value(MetricNames.QUOTA_USED))
                .setQuotaBytes((long) metrics.value(MetricNames.QUOTA));
        boolean isAlone = witness.own().state() == WitnessStatus.State.ALONE;
        if (reachable < voters && !isAlone) {
            add(
                    overview,
                    "majority",
                    reachable + " of " + voters + " voters are reachable; quorum is " + (voters / 2 + 1));
        }
        // The members' reports may be from before a change of the membership.
        boolean isReady = witness.own().state() == WitnessStatus.State.READY && witness.readyMembers() == 2;
        long spare = voters == 2 && reachable == 2 && isReady ? 1 : Math.max(0, reachable - (voters / 2 + 1));
        long tolerated = metrics.value(MetricNames.HAS_LEADER) == 0 ? 0 : spare;
        overview.setVoters((int) voters).setToleratedFailures((int) tolerated);
        add(overview, "redundancy", redundancy(tolerated, voters, reachable));
        if (witness.own().state() != WitnessStatus.State.OFF) {
            add(overview, "witness", witness(witness.own()));
        }
        add(overview, "backup", backup(writer));
        long keys = (long) metrics.value(MetricNames.EPOCHS_IN_USE);
        add(
                overview,
                "encryption",
                overview.getEncrypted()
                        ? "on, with " + keys + (keys == 1 ? " data key" : " data keys") + " in use"
                        : "off: values are stored in plaintext");
        add(
                overview,
                "space",
                (overview.getQuotaUsedBytes() >> 20) + " MiB used, "
                        + (overview.getQuotaBytes() > 0
                                ? "of a quota of " + (overview.getQuotaBytes() >> 20) + " MiB"
                                : "with no quota"));
        add(overview, "alarms", alarms == 0 ? "none" : alarms + " raised");
        long expiry = (long) metrics.value(MetricNames.CERTIFICATE_EXPIRY);
        if (expiry > 0) {
            add(overview, "certificates", "the one that clients see is valid until " + Instant.ofEpochSecond(expiry));
        }
    }

    private static void add(OverviewResponse.Builder overview, String name, String text) {
        overview.addFactsBuilder().setName(name).setText(text);
    }

    private static String redundancy(long tolerated, long voters, long reachable) {
        return "tolerates " + (tolerated == 0 ? "no failure" : tolerated == 1 ? "1 failure" : tolerated + " failures")
                + ", with " + (reachable < voters ? reachable + " of " : "") + voters
                + (voters == 1 ? " voter" : " voters");
    }

    private static String witness(WitnessStatus status) {
        return switch (status.state()) {
            case OFF, IGNORED -> "not in use: it serves only two voters";
            case UNUSABLE -> "cannot be used: " + status.obstacle();
            case READY -> "ready: either member may go on alone";
            case ALONE -> "this member runs alone, until " + status.other() + " has caught up";
            case BEHIND -> status.other() + " runs alone, until this member has caught up";
        };
    }

    private String backup(MemberHealth writer) {
        if (writer.getLacksBackup()) {
            return "missing: the writer knows of none that can be restored";
        }
        if (writer.getBackupSavedMillis() == 0) {
            return hasBackups
                    ? "unknown: no member has reported one yet; garboard backup list reads the store"
                    : "none: this member was started without --backup-config";
        }
        long proven = writer.getBackupProvenMillis();
        return age(clock.millis() - writer.getBackupSavedMillis()) + " old, up to revision "
                + writer.getBackupSavedRevision()
                + (proven == 0
                        ? "; no restore test yet"
                        : "; a restore test passed " + age(clock.millis() - proven) + " ago");
    }

    /** Formats a duration in its largest useful unit, such as "3 h". */
    public static String age(long millis) {
        Duration age = Duration.ofMillis(Math.max(0, millis));
        if (age.toHours() >= 2) {
            return age.toDays() >= 2 ? age.toDays() + " days" : age.toHours() + " h";
        }
        return age.toMinutes() >= 2 ? age.toMinutes() + " min" : age.toSeconds() + " s";
    }
}
