package io.garboard.health;

import io.garboard.core.service.MemberReport;
import java.util.Collection;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Reports that a cluster has had backups, and no member takes them, as after an upgrade that dropped the flag. Runs on
 * members that have no {@code --backup-config} at all. Confined to one thread.
 */
public final class EndedBackupsCheck implements Check {

    /** The name of the compared setting that has the type of a member's backup store, or {@link #NO_STORE}. */
    public static final String STORE_SETTING = "backup store";

    public static final String NO_STORE = "none";

    private final BooleanSupplier hadBackupsAtStart;
    private final Supplier<Collection<MemberReport>> reports;
    private boolean hasSeenBackups;

    public EndedBackupsCheck(BooleanSupplier hadBackupsAtStart, Supplier<Collection<MemberReport>> reports) {
        this.hadBackupsAtStart = hadBackupsAtStart;
        this.reports = reports;
    }

    /** Whether each of the members says that it has no backup store. */
    static boolean areOff(Collection<MemberReport> members) {
        return !members.isEmpty()
                && members.stream()
                        .allMatch(report -> PeerCheck.health(report).getSettingsList().stream()
                                .anyMatch(setting -> setting.getName().equals(STORE_SETTING)
                                        && setting.getText().equals(NO_STORE)));
    }

    @Override
    public void run(Consumer<Problem> found) {
        Collection<MemberReport> all = reports.get();
        hasSeenBackups |=
                all.stream().anyMatch(report -> PeerCheck.health(report).getBackupSavedMillis() > 0);
        if ((hasSeenBackups || hadBackupsAtStart.getAsBoolean()) && areOff(all)) {
            found.accept(ProblemCode.BACKUP_LATE
                    .of("Backups have ended: the cluster has had them, and no running member has a backup file")
                    .about("ended")
                    .withNextStep(
                            "Give every member its --backup-config again; under kubeadm, put it into etcd.local.extraArgs, which upgrades keep. If you want no backups, set --backup-config=none.")
                    .withoutGrace());
        }
    }
}
