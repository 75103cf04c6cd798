package io.garboard.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.console.wire.Fact;
import io.garboard.console.wire.MemberHealth;
import io.garboard.core.service.FenceAlarms;
import io.garboard.core.service.MemberReport;
import io.garboard.core.service.MemberSoftware;
import io.garboard.core.service.WriteRefusal;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AlarmType;
import io.garboard.etcd.rpc.MemberListResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChecksTest {
    private Instant now = Instant.parse("2026-12-24T12:00:00Z");
    private final Map<String, Number> values = new HashMap<>();
    private final MetricReader metrics = name -> values.containsKey(name)
            ? Map.of(
                    Map.of("use", "peer", "file", "certificate"),
                    values.get(name).doubleValue())
            : Map.of();
    private final Check ofMetrics =
            new MetricCheck(metrics, () -> now, () -> TimeUnit.SECONDS.toNanos(now.getEpochSecond()), Map.of());

    private static List<String> codes(Check check) {
        List<String> codes = new ArrayList<>();
        check.run(problem -> codes.add(problem.code().code()));
        return codes;
    }

    private static MemberReport report(MemberHealth.Builder health, Long... disconnected) {
        return new MemberReport(
                new MemberSoftware("1", "lmdb"),
                List.of(disconnected),
                health.build().toByteString());
    }

    private static MemberHealth.Builder at(long appliedIndex) {
        return MemberHealth.newBuilder().setAppliedIndex(appliedIndex);
    }

    @ParameterizedTest
    @CsvSource({
        "garboard_quota_used_bytes, 800, 801, quota_nearly_full",
        "garboard_index_heap_bytes, 800, 801, memory_nearly_full",
        "garboard_purge_stalled, 0, 1, data_set_aside",
        "garboard_log_repaired, 0, 1, wal_damaged",
        "garboard_engine_replaced, 0, 1, backend_damaged",
        "garboard_encryption_unreadable_rows, 0, 3, values_unreadable",
        "garboard_encryption_epochs_in_use, 5, 6, data_keys_pile_up",
        "garboard_tls_reload_failed, 0, 1, tls_reload_failed",
        "etcd_server_slow_apply_total, 5, 6, applies_slow"
    })
    void thresholdsAreThoseOfTheRules(String metric, int good, int bad, String code) {
        values.putAll(Map.of(
                "etcd_server_quota_backend_bytes", 1_000, "garboard_index_heap_limit_bytes", 1_000, metric, good));
        assertThat(codes(ofMetrics)).isEmpty();
        values.put(metric, bad);
        assertThat(codes(ofMetrics)).containsExactly(code);
    }

    /** A misspelt metric would read as no problem. The reference is checked against a real member. */
    @Test
    void everyMetricThatIsReadExists() throws IOException {
        String reference = Files.readString(Path.of("../../docs/metrics.md"));
        Set<String> read = new HashSet<>();
        new MetricCheck(
                        name -> {
                            read.add(name);
                            return Map.of(Map.of(), 1.0);
                        },
                        () -> now,
                        () -> 0,
                        Map.of())
                .run(_ -> {});

        assertThat(read).hasSizeGreaterThan(15).allMatch(name -> reference.contains("`" + name + "`"));
    }

    @Test
    void anExpiringCertificateIsNamedByItsFile() {
        List<Problem> found = new ArrayList<>();
        new MetricCheck(
                        name -> name.equals("garboard_tls_expiry_timestamp_seconds")
                                ? Map.of(Map.of("use", "peer", "file", "certificate"), now.getEpochSecond() + 60.0)
                                : Map.of(),
                        () -> now,
                        () -> 0,
                        Map.of(List.of("peer", "certificate"), Path.of("/pki/peer.crt")))
                .run(found::add);

        assertThat(found)
                .singleElement()
                .extracting(Problem::text)
                .asString()
                .startsWith("The peer certificate in /pki/peer.crt expires on ");
    }

    @Test
    void aGapIsForgottenAndACertificateExpires() {
        values.put("garboard_backup_gaps_total", 1);
        values.put(
                "garboard_tls_expiry_timestamp_seconds",
                now.plus(Duration.ofDays(15)).getEpochSecond());
        assertThat(codes(ofMetrics)).containsExactly("backup_gap");
        now = now.plus(Duration.ofDays(2));
        assertThat(codes(ofMetrics)).containsExactly("certificate_expiring");
        now = now.plus(Duration.ofDays(14));
        assertThat(codes(ofMetrics)).containsExactly("certificate_expired");
    }

    @Test
    void theNewestBackupIsRememberedWhenItsWriterIsGone() {
        List<MemberReport> reports = new ArrayList<>(List.of(report(at(1))));
        Check backups = new BackupCheck(metrics, () -> reports, Duration.ofSeconds(10), () -> now);
        assertThat(codes(backups)).as("without backups").isEmpty();
        values.put("garboard_backup_saved_timestamp_seconds", 0);
        assertThat(codes(backups)).containsExactly("backup_late");
        reports.add(report(at(1).setBackupSavedMillis(now.toEpochMilli())));
        assertThat(codes(backups)).as("without restore tests").isEmpty();

        reports.remove(1);
        values.put("garboard_backup_proven_timestamp_seconds", 0);
        assertThat(codes(backups)).containsExactly("backup_unproven");
        now = now.plus(Duration.ofMinutes(16));
        assertThat(codes(backups)).containsExactly("backup_late");
        reports.add(MemberReport.NONE);
        assertThat(codes(backups)).as("beside a member that has not reported").isEmpty();
    }

    @Test
    void aBackupIsForgottenWhenItsWriterFindsItGone() {
        List<MemberReport> reports = new ArrayList<>(List.of(report(at(1).setBackupSavedMillis(now.toEpochMilli()))));
        BackupCheck backups = new BackupCheck(metrics, () -> reports, Duration.ofSeconds(10), () -> now);
        values.put("garboard_backup_saved_timestamp_seconds", 0);
        assertThat(codes(backups)).isEmpty();

        reports.set(0, report(at(1).setLacksBackup(true)));
        assertThat(codes(backups)).containsExactly("backup_late");
        assertThat(backups.writer().getBackupSavedMillis()).isZero();
    }

    private static MemberHealth.Builder withStore(String type) {
        return at(1).addSettings(Fact.newBuilder().setName("backup store").setText(type));
    }

    @Test
    void backupsHaveEndedOnceTheLastMemberHasLostItsFlag() {
        List<MemberReport> reports = new ArrayList<>(List.of(report(withStore("none")), report(withStore("none"))));
        Check ended = new EndedBackupsCheck(() -> false, () -> reports);
        assertThat(codes(ended)).as("in a cluster that never had any").isEmpty();
        assertThat(codes(new EndedBackupsCheck(() -> true, () -> reports))).containsExactly("backup_late");
        assertThat(codes(new EndedBackupsCheck(() -> true, List::of)))
                .as("before the first poll")
                .isEmpty();

        reports.set(1, report(withStore("s3").setBackupSavedMillis(1)));
        assertThat(codes(ended)).isEmpty();
        reports.set(1, MemberReport.NONE);
        assertThat(codes(ended)).as("while the writer starts").isEmpty();
        reports.set(1, report(withStore("none")));
        ProblemList listed = new ProblemList("m1", () -> now, () -> 0);
        ended.run(problem -> listed.update(List.of(problem)));
        assertThat(listed.has(ProblemCode.BACKUP_LATE))
                .as("without a grace period")
                .isTrue();
    }

    private static List<String> seenByFirst(Map<Long, MemberReport> reports) {
        MemberListResponse.Builder list = MemberListResponse.newBuilder();
        list.getHeaderBuilder().setMemberId(1);
        for (int id = 1; id <= 3; id++) {
            list.addMembersBuilder().setID(id);
        }
        return codes(found -> PeerCheck.findProblems(list.build(), reports, 5, Map.of(), true, false, found));
    }

    @Test
    void aKitsDeadMachineIsReplacedThroughTheKit() {
        MemberListResponse.Builder list = MemberListResponse.newBuilder();
        list.addMembersBuilder().setID(2).setName("m2");
        List<Problem> found = new ArrayList<>();
        PeerCheck.findProblems(list.build(), Map.of(), 5, Map.of(), true, true, found::add);
        assertThat(found.getFirst().nextStep()).contains("garboard init").doesNotContain("member remove");
    }

    @Test
    void peerIsDownOnlyIfNoMemberReachesIt() {
        assertThat(seenByFirst(Map.of(1L, report(at(5), 3L), 2L, report(at(5), 3L))))
                .containsExactly("member_down");
        assertThat(seenByFirst(Map.of(1L, report(at(5), 3L), 2L, report(at(5)))))
                .containsExactly("broken_link");
        assertThat(seenByFirst(Map.of(1L, report(at(5)), 2L, report(at(20_000)), 3L, MemberReport.NONE)))
                .containsExactly("member_lagging");
    }

    @Test
    void membersAreCompared() {
        Map<String, MemberReport> reports = new HashMap<>(Map.of("old", MemberReport.NONE));
        for (String name : List.of("m1", "m2", "m3")) {
            reports.put(name, report(at(1).setClockMillis(1_000).addSettings(quota("2"))));
        }
        Check drift = new DriftCheck(() -> reports);
        assertThat(codes(drift)).isEmpty();

        MemberHealth odd = at(1).setClockMillis(61_000).addSettings(quota("8")).build();
        reports.put("m2", new MemberReport(new MemberSoftware("2", "sqlite"), List.of(), odd.toByteString()));
        List<Problem> found = new ArrayList<>();
        drift.run(found::add);

        assertThat(found)
                .extracting(problem -> problem.error().isEmpty() ? problem.text() : problem.error())
                .containsExactly(
                        "The members differ in version: 2 on m2; 1 on m1, m3",
                        "The members differ in quota: 8 on m2; 2 on m1, m3",
                        "m2 is 60 s ahead of m1");
    }

    private static Fact quota(String value) {
        return Fact.newBuilder().setName("quota").setText(value).build();
    }

    @Test
    void aMigrationsFenceIsNoAlarmToDisarm() {
        for (AlarmType type : List.of(AlarmType.NOSPACE, AlarmType.CORRUPT)) {
            AlarmMember fence = AlarmMember.newBuilder()
                    .setMemberID(FenceAlarms.memberId(-1))
                    .setAlarm(type)
                    .build();
            assertThat(MemberCheck.of(fence).nextStep())
                    .contains("garboard migrate")
                    .doesNotContain("disarm");
        }
    }

    @Test
    void aRefusalNamesItsScopeAndItsLimit() {
        Problem problem = MemberCheck.of(
                new WriteRefusal(WriteRefusal.Cause.MEMORY, "/registry", "pods", "shop", "", false), 512 << 20);

        assertThat(problem.text()).endsWith("refusing new keys of pods in namespace shop");
        assertThat(problem.nextStep()).endsWith("raise the memory limit to 512Mi.");
        assertThat(MemberCheck.of(AlarmMember.newBuilder()
                                .setAlarm(AlarmType.NOSPACE)
                                .build())
                        .code())
                .isEqualTo(ProblemCode.NOSPACE_ALARM);
    }
}
