package io.garboard.conformance.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Etcdctl.Result;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An older copy of a kit must not print files that take a key or a CA away from the members. */
@Tag("conformance")
class OldKitTest {

    @TempDir
    Path directory;

    @Test
    void aCopyFromBeforeARotationIsRefused() throws Exception {
        try (KitMachines kit = new KitMachines(directory)) {
            kit.expect("garboard init prod " + kit.members(1) + " --backups store", "Wrote");
            assertThat(new ProcessBuilder("cp", "-a", "prod", "old")
                            .directory(directory.toFile())
                            .start()
                            .waitFor())
                    .isZero();
            kit.install();
            kit.start();
            kit.awaitVoters();

            kit.expect("garboard keyring add-local-version --file prod/kek", "added");
            kit.expect("garboard keyring add-local-version --file prod/backup.key", "added");
            kit.install();
            kit.await("garboard keyring rotate-kek", "k2-");
            kit.await("garboard backup now", "saved");
            kit.expect("garboard backup verify", "can be restored");
            refused(kit, "garboard backup verify --backup-config old/backup.yaml", "does not hold key k2-");
            refused(kit, "garboard keyring add-local-version --file old/kek", "the cluster uses local key k2-");

            kit.expect("garboard cert rotate-ca prod", "Step 1");
            kit.install();
            kit.expect("garboard cert rotate-ca prod", "Step 2");
            kit.install();
            refused(kit, "garboard cert renew old", "newest copy");
            refused(kit, "garboard cert rotate-ca old", "newest copy");

            kit.expect("garboard cert rotate-ca prod --clients-restarted", "Step 3");
            kit.install();
            kit.expect("garboard cert rotate-ca prod", "Step 4");
            refused(kit, "garboard cert renew old", "shows a certificate from a CA");
            refused(kit, "garboard cert rotate-ca old", "shows a certificate from a CA");
            refused(kit, "garboard keyring add-local-version --file old/kek", "shows a certificate from a CA");
            assertThat(Files.readString(directory.resolve("old/kek"))).doesNotContain("key k2-");
            kit.expect("garboard cert renew prod", "Nothing needs a restart");
        }
    }

    private static void refused(KitMachines kit, String command, String reason) throws Exception {
        Result result = kit.run(command);
        assertThat(result.exitCode()).as("%s: %s", command, result).isOne();
        assertThat(result.err()).contains(reason);
    }
}
