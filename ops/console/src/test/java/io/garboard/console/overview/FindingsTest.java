package io.garboard.console.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.console.wire.Fact;
import io.garboard.console.wire.Finding;
import io.garboard.console.wire.MemberOverview;
import io.garboard.console.wire.MemberOverview.Role;
import io.garboard.core.service.WriteRefusal;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AlarmType;
import io.garboard.etcd.rpc.StatusResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FindingsTest {

    private static final Instant NOW = Instant.parse("2026-12-24T12:00:00Z");
    private static final MemberOverview WELL = MemberOverview.newBuilder()
            .setId("a1")
            .setName("m1")
            .setRole(Role.FOLLOWER)
            .setDiskInUseBytes(500)
            .build();

    private static final List<String> URLS = List.of("http://10.0.0.1:2380");

    private final Findings findings = new Findings(NOW);

    private List<String> texts() {
        return findings.findings().stream().map(Finding::getText).toList();
    }

    private void measure(Map<String, Double> figures) {
        findings.look(name -> figures.getOrDefault(name, Double.NaN));
    }

    private static double inDays(int days) {
        return NOW.plus(Duration.ofDays(days)).getEpochSecond();
    }

    @Test
    void aClusterThatIsWellGivesRiseToNothing() {
        findings.look(WELL, URLS);
        findings.lookAtQuota(500, 1_000);
        findings.lookAtAlarms(List.of());
        measure(Map.of(
                "garboard_encryption_enabled",
                1.0,
                "garboard_encryption_epochs_in_use",
                2.0,
                "garboard_encryption_key_service_up",
                1.0,
                "garboard_certificate_expiry_timestamp_seconds",
                inDays(90)));
        findings.look(
                new BackupState(70, NOW.minus(Duration.ofHours(3)), 60, NOW.minus(Duration.ofHours(20))),
                70,
                name -> 1);
        assertThat(texts()).isEmpty();
        assertThat(findings.facts().stream().map(Fact::getText))
                .containsExactly(
                        "none",
                        "on, with 2 data keys in use",
                        "this member's is valid for 90 days",
                        "up to revision 70, saved on 2026-12-24T09:00:00Z; the last test restored revision 60 on 2026-12-23T16:00:00Z");
    }

    @Test
    void whatIsUrgentComesFirst() {
        findings.look(WELL.toBuilder().setEntriesBehind(20_000).build(), URLS);
        findings.lookAtQuota(810, 1_000);
        findings.lookAtRefusals(
                List.of(new WriteRefusal(WriteRefusal.Cause.QUOTA, "/registry", "pods", "shop", "", false)), 0);
        findings.look(MemberOverview.newBuilder().setId("b2").build(), URLS);
        findings.lookAtAlarms(List.of(AlarmMember.newBuilder()
                .setMemberID(0xa1)
                .setAlarm(AlarmType.NOSPACE)
                .build()));
        assertThat(texts())
                .containsExactly(
                        "The store uses 81 % of its quota",
                        "The quota is reached: refusing new keys of pods in namespace shop",
                        "b2 is unreachable",
                        "NOSPACE alarm: writes are refused",
                        "m1 lags: it has not applied 20000 entries of the log");
    }

    @Test
    void certificatesKeysAndDisksAreLookedAt() {
        measure(Map.of(
                "garboard_encryption_enabled",
                1.0,
                "garboard_encryption_key_service_up",
                0.0,
                "garboard_encryption_unreadable_rows",
                3.0,
                "garboard_engine_replaced",
                1.0,
                "garboard_log_repaired",
                1.0,
                "garboard_certificate_expiry_timestamp_seconds",
                inDays(3)));
        assertThat(texts())
                .containsExactlyInAnyOrder(
                        "The key service is unreachable",
                        "Some encrypted values cannot be decrypted",
                        "Corruption detected in this member's backend",
                        "Corruption detected in this member's WAL",
                        "This member's certificate expires in 3 days");
    }

    @Test
    void aBackupThatIsLateOrUnprovenIsToldOf() {
        findings.look(new BackupState(0, null, 0, null), 5, name -> 0);
        findings.look(new BackupState(4, NOW.minus(Duration.ofHours(1)), 4, NOW), 5, name -> 0);
        findings.look(new BackupState(5, NOW, 0, null), 5, name -> 0);
        findings.look(new BackupState(5, NOW, 0, null), 5, name -> Double.NaN);
        assertThat(texts())
                .containsExactly(
                        "There is no backup",
                        "Data written after 2026-12-24T11:00:00Z is not backed up",
                        "No recent restore test");
    }

    @Test
    void howManyMoreMayBeLostIsTold() {
        MemberOverview gone = MemberOverview.newBuilder().setId("c3").build();
        MemberOverview leader = WELL.toBuilder().setRole(Role.LEADER).build();
        MemberOverview learner = WELL.toBuilder().setRole(Role.LEARNER).build();
        findings.lookAtMajority(List.of(WELL, leader, gone, learner));
        assertThat(findings.facts().stream().map(Fact::getText))
                .containsExactly("2 of 3 voters are reachable; quorum is 2");
    }

    @Test
    void whatAMemberSaysOfItselfIsToldOnce() {
        StatusResponse status = StatusResponse.newBuilder()
                .addErrors("etcdserver: no leader")
                .addErrors("memberID:1 alarm:NOSPACE ")
                .build();
        findings.lookAtErrors(WELL, status);
        assertThat(texts()).containsExactly("m1: etcdserver: no leader");
    }
}
