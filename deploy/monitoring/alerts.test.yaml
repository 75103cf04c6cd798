# promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: GarboardNothingApplied
    interval: 1m
    input_series:
      - {series: 'garboard_problem{instance="m1", code="apply_stalled"}', values: '0x2 1x60'}
    alert_rule_test:
      - {alertname: GarboardNothingApplied, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardNothingApplied
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, instance: m1}
            exp_annotations:
              summary: 'm1 takes no writes: most often the disk of its backend is full.'
              runbook: troubleshooting.md#disk-full
  - name: GarboardLogDamaged
    interval: 1m
    input_series:
      - {series: 'garboard_problem{instance="m1", code="wal_damaged"}', values: '0x2 1x60'}
    alert_rule_test:
      - {alertname: GarboardLogDamaged, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardLogDamaged
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1}
            exp_annotations:
              summary: 'The disk of m1 has corrupted its WAL. The WAL was repaired; replace the disk.'
              runbook: troubleshooting.md#disk-corruption
  - name: GarboardEngineDamaged
    interval: 1m
    input_series:
      - {series: 'garboard_problem{instance="m1", code="backend_damaged"}', values: '0x2 1x60'}
    alert_rule_test:
      - {alertname: GarboardEngineDamaged, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardEngineDamaged
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, instance: m1}
            exp_annotations:
              summary: 'The disk of m1 has corrupted its backend.'
              runbook: troubleshooting.md#disk-corruption
  - name: GarboardSlowDisk
    interval: 1m
    input_series:
      - {series: 'garboard_problem{instance="m1", code="disk_slow"}', values: '0x2 1x60'}
      - {series: 'garboard_problem{instance="m2", code="disk_slow"}', values: '0x60'}
      - {series: 'garboard_problem{instance="m3", code="disk_hung"}', values: '0x2 1x60'}
    alert_rule_test:
      - {alertname: GarboardSlowDisk, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardSlowDisk
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1}
            exp_annotations:
              summary: 'The disk of m1 is slow: a WAL fsync takes over 100 ms.'
              runbook: troubleshooting.md#slow-disk-or-broken-link
          - exp_labels: {severity: warning, instance: m3}
            exp_annotations:
              summary: 'The disk of m3 is slow: a WAL fsync takes over 100 ms.'
              runbook: troubleshooting.md#slow-disk-or-broken-link
  - name: GarboardBrokenLink
    interval: 1m
    input_series:
      - {series: 'etcd_network_active_peers{instance="m1", Remote="b"}', values: '0x20'}
      - {series: 'etcd_network_active_peers{instance="m3", Remote="b"}', values: '0x9 1x10'}
      - {series: 'garboard_problem{instance="m1", code="broken_link"}', values: '0x9 1x10'}
    alert_rule_test:
      - {alertname: GarboardBrokenLink, eval_time: 9m, exp_alerts: []}
      - alertname: GarboardBrokenLink
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1, Remote: b}
            exp_annotations:
              summary: 'm1 cannot reach member b, which another member reaches.'
              runbook: troubleshooting.md#slow-disk-or-broken-link
  - name: GarboardSpaceRunsOut
    interval: 1m
    input_series:
      - {series: 'garboard_quota_used_bytes{instance="m1"}', values: '900x20'}
      - {series: 'etcd_server_quota_backend_bytes{instance="m1"}', values: '1000x20'}
      - {series: 'garboard_problem{instance="m1", code="quota_nearly_full"}', values: '1x20'}
    alert_rule_test:
      - {alertname: GarboardSpaceRunsOut, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardSpaceRunsOut
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1}
            exp_annotations:
              summary: 'm1 uses 90% of its quota: at the quota, writes are refused.'
              runbook: space.md#writes-fail-with-database-space-exceeded
  - name: GarboardWritesRefused
    interval: 1m
    input_series:
      - {series: 'garboard_writes_refused{instance="m1",cause="quota",control_plane="/a",resource="pods",resource_namespace="shop"}', values: '_ 1x20'}
      - {series: 'garboard_writes_refused{instance="m2",cause="quota"}', values: '_ 1x20'}
    alert_rule_test:
      - {alertname: GarboardWritesRefused, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardWritesRefused
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: m1, cause: quota, control_plane: /a, resource: pods, resource_namespace: shop}
            exp_annotations:
              summary: 'm1 is at its quota and refuses writes of pods in namespace shop under /a.'
              runbook: space.md#writes-fail-with-database-space-exceeded
          - exp_labels: {severity: critical, instance: m2, cause: quota}
            exp_annotations:
              summary: 'm2 is at its quota and refuses writes: the store is too small, and no resource stands out.'
              runbook: space.md#writes-fail-with-database-space-exceeded
  - name: GarboardMemoryRunsOut
    interval: 1m
    input_series:
      - {series: 'garboard_suggested_memory_limit_bytes{instance="m1"}', values: '536870912x20'}
      - {series: 'garboard_problem{instance="m1", code="memory_nearly_full"}', values: '1x20'}
    alert_rule_test:
      - {alertname: GarboardMemoryRunsOut, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardMemoryRunsOut
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1}
            exp_annotations:
              summary: 'Keys and leases nearly fill the heap of m1: delete some, or set its memory limit to 512Mi.'
              runbook: space.md#writes-fail-with-database-space-exceeded
  - name: GarboardReadsWait
    interval: 1m
    input_series:
      - {series: 'garboard_problem{instance="m1", code="reads_slow"}', values: '0x2 1x60'}
    alert_rule_test:
      - {alertname: GarboardReadsWait, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardReadsWait
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1}
            exp_annotations:
              summary: 'Reads on m1 wait long for the leader to confirm that it leads: check the peer connections.'
              runbook: troubleshooting.md#slow-requests
  - name: GarboardAppliesSlowly
    interval: 1m
    input_series:
      - {series: 'garboard_problem{instance="m1", code="applies_slow"}', values: '0x2 1x60'}
    alert_rule_test:
      - {alertname: GarboardAppliesSlowly, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardAppliesSlowly
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1}
            exp_annotations:
              summary: 'm1 is slow to apply writes: large transactions, or a slow disk under the backend.'
              runbook: troubleshooting.md#slow-requests
  - name: GarboardWatchersLag
    interval: 1m
    input_series:
      - {series: 'garboard_problem{instance="m1", code="watchers_lagging"}', values: '0x2 1x60'}
    alert_rule_test:
      - {alertname: GarboardWatchersLag, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardWatchersLag
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1}
            exp_annotations:
              summary: 'Watchers of m1 do not keep up with what is written.'
              runbook: troubleshooting.md#slow-or-overloading-clients
  - name: GarboardKeyServiceDown
    interval: 1m
    input_series:
      - {series: 'garboard_encryption_key_service_up{instance="m1"}', values: '1x2 0x20'}
    alert_rule_test:
      - {alertname: GarboardKeyServiceDown, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardKeyServiceDown
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, instance: m1}
            exp_annotations:
              summary: 'm1 does not reach its key service: after a restart it could not read encrypted values.'
              runbook: encryption.md#troubleshooting
  - name: GarboardSecretsInClear
    interval: 1m
    input_series:
      - {series: 'garboard_encryption_secrets_in_clear{instance="p1",prefix="/a/secrets/"}', values: '_ 1x10'}
    alert_rule_test:
      - {alertname: GarboardSecretsInClear, eval_time: 2m, exp_alerts: []}
      - alertname: GarboardSecretsInClear
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, instance: p1, prefix: /a/secrets/}
            exp_annotations:
              summary: 'Secrets under /a/secrets/ are not encrypted behind p1: if their API servers use the proxies, add that prefix to the encryption config.'
              runbook: encryption.md#other-prefixes
  - name: GarboardValuesUnreadable
    interval: 1m
    input_series:
      - {series: 'garboard_encryption_unreadable_rows{instance="m1"}', values: '0x2 1x10'}
    alert_rule_test:
      - {alertname: GarboardValuesUnreadable, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardValuesUnreadable
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, instance: m1}
            exp_annotations:
              summary: '1 encrypted values cannot be decrypted on m1.'
              runbook: encryption.md#troubleshooting
  - name: GarboardDataKeysPileUp
    interval: 1m
    input_series:
      - {series: 'garboard_encryption_epochs_in_use{instance="m1"}', values: '7x2000'}
    alert_rule_test:
      - {alertname: GarboardDataKeysPileUp, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardDataKeysPileUp
        eval_time: 1600m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1}
            exp_annotations:
              summary: '7 data keys are in use on m1: the re-encryption after a rotation does not finish.'
              runbook: encryption.md#rotate-keys
  - name: GarboardBackupLate
    interval: 1m
    input_series:
      - {series: 'garboard_problem{instance="m1", code="backup_late"}', values: '0x2 1x60'}
    alert_rule_test:
      - {alertname: GarboardBackupLate, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardBackupLate
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 'The newest backup is too old, or the clock of the member that writes them is wrong.'
              runbook: backup-restore.md#monitoring
  - name: GarboardBackupUnproven
    interval: 1m
    input_series:
      - {series: 'garboard_problem{instance="m1", code="backup_unproven"}', values: '0x2900 1x300'}
    alert_rule_test:
      - {alertname: GarboardBackupUnproven, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardBackupUnproven
        eval_time: 3000m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: 'No backup was restored as a test for two days.'
              runbook: backup-restore.md#monitoring
  - name: GarboardBackupDiffers
    interval: 1m
    input_series:
      - {series: 'garboard_problem{instance="m1", code="backup_differs"}', values: '0x2 1x60'}
    alert_rule_test:
      - {alertname: GarboardBackupDiffers, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardBackupDiffers
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, instance: m1}
            exp_annotations:
              summary: 'A backup that was restored as a test is not what m1 has. A full backup follows.'
              runbook: backup-restore.md#monitoring
  - name: GarboardBackupUnreadable
    interval: 1m
    input_series:
      - {series: 'garboard_backup_unreadable_files{instance="m1"}', values: '0x2 2x10'}
      - {series: 'garboard_problem{instance="m1", code="backup_unreadable"}', values: '0x2 1x60'}
    alert_rule_test:
      - {alertname: GarboardBackupUnreadable, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardBackupUnreadable
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, instance: m1}
            exp_annotations:
              summary: '2 files of the backup need a key that was retired.'
              runbook: backup-restore.md#monitoring
  - name: GarboardBackupHasGap
    interval: 1m
    input_series:
      - {series: 'garboard_problem{instance="m1", code="backup_gap"}', values: '0x2 1x60'}
    alert_rule_test:
      - {alertname: GarboardBackupHasGap, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardBackupHasGap
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1}
            exp_annotations:
              summary: 'Some revisions cannot be restored: the backup store was down for too long, or files or their key were lost.'
              runbook: backup-restore.md#monitoring
  - name: GarboardCertificateExpires
    interval: 1m
    input_series:
      - {series: 'garboard_tls_expiry_timestamp_seconds{instance="m1",use="peer",file="ca"}', values: '1209900x15'}
    alert_rule_test:
      - {alertname: GarboardCertificateExpires, eval_time: 0m, exp_alerts: []}
      - alertname: GarboardCertificateExpires
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1, use: peer, file: ca}
            exp_annotations:
              summary: 'The peer ca of m1 expires within 14 days.'
              runbook: tls-and-auth.md#a-certificate-expires
  - name: GarboardTlsReloadFailed
    interval: 1m
    input_series:
      - {series: 'garboard_tls_reload_failed{instance="m1",use="client"}', values: '1x15'}
    alert_rule_test:
      - {alertname: GarboardTlsReloadFailed, eval_time: 1m, exp_alerts: []}
      - alertname: GarboardTlsReloadFailed
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m1, use: client}
            exp_annotations:
              summary: 'm1 cannot use its changed client TLS files, and would fail to restart.'
              runbook: tls-and-auth.md#a-reload-fails
  - name: GarboardMemberWaits
    interval: 1m
    input_series:
      - {series: 'garboard_self_managed_waiting{instance="m1",reason="no_quorum"}', values: '1x15'}
      - {series: 'garboard_self_managed_waiting{instance="m1",reason="forming"}', values: '1 1 0x13'}
    alert_rule_test:
      - {alertname: GarboardMemberWaits, eval_time: 1m, exp_alerts: []}
      - alertname: GarboardMemberWaits
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, instance: m1, reason: no_quorum}
            exp_annotations:
              summary: 'm1 is not ready (no_quorum). Its log and /readyz name the command that decides.'
              runbook: troubleshooting.md#when-a-member-waits
  - interval: 1m
    input_series:
      - {series: 'garboard_encryption_open_epochs{instance="m1"}', values: 0x5}
      - {series: 'garboard_encryption_enabled{instance="m1"}', values: 1x5}
      - {series: 'garboard_encryption_open_epochs{instance="plain"}', values: 0x5}
      - {series: 'garboard_encryption_enabled{instance="plain"}', values: 0x5}
    alert_rule_test:
      - eval_time: 3m
        alertname: GarboardKeyringClosed
        exp_alerts:
          - exp_labels: {severity: critical, instance: m1}
            exp_annotations:
              summary: 'm1 cannot read or write encrypted values: its key service is down, or lacks the key.'
              runbook: encryption.md#troubleshooting
  - name: GarboardDown
    interval: 1m
    input_series:
      - {series: 'garboard_certificate_expiry_timestamp_seconds{job="g", instance="m1"}', values: '0x2 stale'}
      - {series: 'up{job="g", instance="m1"}', values: '1x2 0x20'}
      - {series: 'up{job="node", instance="n"}', values: '0x20'}
    alert_rule_test:
      - {alertname: GarboardDown, eval_time: 1m, exp_alerts: []}
      - alertname: GarboardDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: g}
            exp_annotations:
              summary: 'No member of g answers.'
              runbook: troubleshooting.md#all-members-are-down
  - name: GarboardDown, when the Pods are gone
    interval: 1m
    input_series:
      - {series: 'garboard_certificate_expiry_timestamp_seconds{job="g", instance="m1"}', values: '0x2 stale'}
      - {series: 'up{job="g", instance="m1"}', values: '1x2 stale'}
    alert_rule_test:
      - {alertname: GarboardDown, eval_time: 1m, exp_alerts: []}
      - alertname: GarboardDown
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: g}
            exp_annotations:
              summary: 'No member of g answers.'
              runbook: troubleshooting.md#all-members-are-down
  - name: GarboardDown, when no member has ever answered
    interval: 1m
    input_series:
      - {series: 'up{job="ns/g-etcd-main", instance="m1"}', values: '0x20'}
    alert_rule_test:
      - {alertname: GarboardDown, eval_time: 1m, exp_alerts: []}
      - alertname: GarboardDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: ns/g-etcd-main}
            exp_annotations:
              summary: 'No member of ns/g-etcd-main answers.'
              runbook: troubleshooting.md#all-members-are-down
  - name: GarboardMemberDown
    interval: 1m
    input_series:
      - {series: 'garboard_problem{job="g", instance="m1", code="member_down", severity="urgent"}', values: '0x2 1x20'}
      - {series: 'garboard_problem{job="g", instance="m2", code="member_down", severity="urgent"}', values: '0x2 1x20'}
    alert_rule_test:
      - {alertname: GarboardMemberDown, eval_time: 1m, exp_alerts: []}
      - alertname: GarboardMemberDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: g}
            exp_annotations:
              summary: 'A member of g is down: garboard status names it.'
              runbook: troubleshooting.md#a-member-is-down
  - name: GarboardNoLeader
    interval: 1m
    input_series:
      - {series: 'garboard_problem{job="g", instance="m1", code="no_quorum", severity="urgent"}', values: '0x2 1x20'}
    alert_rule_test:
      - {alertname: GarboardNoLeader, eval_time: 1m, exp_alerts: []}
      - alertname: GarboardNoLeader
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: g, instance: m1, code: no_quorum}
            exp_annotations:
              summary: 'm1 has no leader, and takes no writes.'
              runbook: disaster-recovery.md#the-majority-is-lost
  - name: GarboardRunsAlone
    interval: 1m
    input_series:
      - {series: 'garboard_witness_alone{job="g", instance="m1"}', values: '0x2 1x20'}
    alert_rule_test:
      - {alertname: GarboardRunsAlone, eval_time: 5m, exp_alerts: []}
      - alertname: GarboardRunsAlone
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: g, instance: m1}
            exp_annotations:
              summary: 'm1 runs alone, and has the only copy of the latest writes.'
              runbook: witness.md#monitoring
  - name: GarboardAlarm
    interval: 1m
    input_series:
      - {series: 'garboard_problem{job="g", instance="m1", code="corrupt_alarm", severity="urgent"}', values: '0x2 1x20'}
    alert_rule_test:
      - {alertname: GarboardAlarm, eval_time: 1m, exp_alerts: []}
      - alertname: GarboardAlarm
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: g, code: corrupt_alarm}
            exp_annotations:
              summary: 'g refuses writes (corrupt_alarm).'
              runbook: problems.md
  - name: GarboardUrgentProblem
    interval: 1m
    input_series:
      - {series: 'garboard_problem{job="g", instance="m1", code="disk_hung", severity="urgent"}', values: '0x2 1x20'}
      - {series: 'garboard_problem{job="g", instance="m1", code="backup_late", severity="urgent"}', values: '0x2 1x20'}
    alert_rule_test:
      - {alertname: GarboardUrgentProblem, eval_time: 1m, exp_alerts: []}
      - alertname: GarboardUrgentProblem
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: g, instance: m1, code: disk_hung}
            exp_annotations:
              summary: 'm1 reports disk_hung: run garboard status.'
              runbook: problems.md
  - name: GarboardProblem
    interval: 1m
    input_series:
      - {series: 'garboard_problem{job="g", instance="m1", code="backup_failing", severity="warning"}', values: '0x2 1x20'}
    alert_rule_test:
      - {alertname: GarboardProblem, eval_time: 1m, exp_alerts: []}
      - alertname: GarboardProblem
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: g, instance: m1, code: backup_failing}
            exp_annotations:
              summary: 'm1 reports backup_failing: run garboard status.'
              runbook: problems.md
  - name: A rolling restart of three minutes for each member fires nothing
    interval: 1m
    input_series:
      - {series: 'garboard_certificate_expiry_timestamp_seconds{job="g", instance="m1"}', values: '0x30'}
      - {series: 'up{job="g", instance="m1"}', values: '1 0x2 1x26'}
      - {series: 'up{job="g", instance="m2"}', values: '1x3 0x2 1x23'}
      - {series: 'up{job="g", instance="m3"}', values: '1x6 0x2 1x20'}
      - {series: 'garboard_problem{job="g", instance="m3", code="member_down", severity="urgent"}', values: '0 1x5 stale _x2 0x20'}
      - {series: 'garboard_problem{job="g", instance="m1", code="member_down", severity="urgent"}', values: '0 stale _x2 1x5 0x20'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}
  - name: A shrink fires nothing, even if the old targets stay
    interval: 1m
    input_series:
      - {series: 'garboard_certificate_expiry_timestamp_seconds{job="g", instance="m1"}', values: '0x30'}
      - {series: 'up{job="g", instance="m1"}', values: '1x30'}
      - {series: 'up{job="g", instance="m2"}', values: '1x3 0x27'}
      - {series: 'up{job="g", instance="m3"}', values: '1x3 stale'}
      - {series: 'garboard_problem{job="g", instance="m1", code="member_down", severity="urgent"}', values: '0x30'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}
  - name: an etcd beside it raises nothing
    interval: 1m
    input_series:
      - {series: 'etcd_server_slow_apply_total{job="etcd", instance="a"}', values: 0+2x30}
      - {series: 'etcd_server_slow_read_indexes_total{job="etcd", instance="a"}', values: 0+2x30}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{job="etcd", instance="a"}', values: 1x30}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_sum{job="etcd", instance="a"}', values: 0+12x30}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{job="etcd", instance="a"}', values: 0+100x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="a", Remote="c"}', values: 0x30}
      - {series: 'etcd_network_active_peers{job="etcd", instance="b", Remote="c"}', values: 1x30}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 25m, exp_samples: []}
  - name: where there is a list, it decides
    interval: 1m
    input_series:
      - {series: 'up{job="j", instance="m1"}', values: 1x200}
      - {series: 'garboard_encryption_epochs_in_use{job="j", instance="m1"}', values: 1x200}
      - {series: 'garboard_backup_saved_timestamp_seconds{job="k", instance="m2"}', values: 0x200}
      - {series: 'garboard_problem{job="k", instance="m2", code="backup_late"}', values: 0x200}
      - {series: 'garboard_problem{job="j", instance="m1", code="reads_slow"}', values: 1x200}
      - {series: 'garboard_problem{job="j", instance="m1", code="applies_slow"}', values: 1x200}
      - {series: 'garboard_problem{job="j", instance="m1", code="watchers_lagging"}', values: 1x200}
      - {series: 'garboard_problem{job="j", instance="m1", code="data_keys_pile_up"}', values: 1x200}
      - {series: 'garboard_problem{job="j", instance="m1", code="backup_late"}', values: 1x200}
      - {series: 'garboard_problem{job="j", instance="m1", code="backup_unproven"}', values: 1x200}
      - {series: 'garboard_problem{job="j", instance="m1", code="setting_ignored"}', values: 1x200}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS)
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="GarboardReadsWait", job="j"}', value: 1}
          - {labels: '{alertname="GarboardAppliesSlowly", job="j"}', value: 1}
          - {labels: '{alertname="GarboardWatchersLag", job="j"}', value: 1}
          - {labels: '{alertname="GarboardDataKeysPileUp", job="j"}', value: 1}
          - {labels: '{alertname="GarboardBackupLate", job="j"}', value: 1}
          - {labels: '{alertname="GarboardBackupUnproven", job="j"}', value: 1}
          - {labels: '{alertname="GarboardSettingIgnored", job="j"}', value: 1}
