# These rules are self-contained. Each alert names the section under docs/ that says what to do.
# Each cluster needs a job of its own. The rules follow each member's list of problems, garboard_problem. The part after "or" is for
# proxies, which have no list.
# Rules without garboard_problem use a series whose labels name the resource, the file or the reason.
# alerts.test.yaml has a case for each: promtool test rules alerts.test.yaml
groups:
  - name: garboard
    rules:
      # A job counts as Garboard's if it had Garboard's metrics in the last day, or has the name that the chart gives it.
      - alert: GarboardDown
        expr: |
          (
            count by (job) (last_over_time(garboard_certificate_expiry_timestamp_seconds[1d]))
            or count by (job) (last_over_time(garboard_problem{code="member_waiting"}[1d]))
            or count by (job) (up{job=~".+/.+-etcd-(main|events)"})
          ) unless on (job) up == 1
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: 'No member of {{ $labels.job }} answers.'
          runbook: troubleshooting.md#all-members-are-down
      - alert: GarboardMemberDown
        expr: max by (job) (garboard_problem{code="member_down"}) == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'A member of {{ $labels.job }} is down: garboard status names it.'
          runbook: troubleshooting.md#a-member-is-down
      - alert: GarboardNoLeader
        expr: garboard_problem{code="no_quorum"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has no leader, and takes no writes.'
          runbook: disaster-recovery.md#the-majority-is-lost
      - alert: GarboardRunsAlone
        expr: garboard_witness_alone == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} runs alone, and has the only copy of the latest writes.'
          runbook: witness.md#monitoring
      - alert: GarboardAlarm
        expr: max by (job, code) (garboard_problem{code=~".*_alarm"}) == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} refuses writes ({{ $labels.code }}).'
          runbook: problems.md
      # These two cover the problems that have no rule of their own.
      - alert: GarboardUrgentProblem
        expr: garboard_problem{severity="urgent", code!~"member_down|no_quorum|.*_alarm|member_waiting|apply_stalled|writes_refused|backend_damaged|keyring_closed|key_service_down|values_unreadable|backup_(late|differs|unreadable)"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: run garboard status.'
          runbook: problems.md
      - alert: GarboardProblem
        expr: garboard_problem{code=~"backup_failing|witness_unusable|backup_store_split|history_fills_quota|peer_port_open|peers_trust_clients|learner_down|setting_left_behind|writes_may_be_missing|member_lagging|handshakes_fail|.*_differ"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: run garboard status.'
          runbook: problems.md
      - alert: GarboardNothingApplied
        expr: max without (code, severity) (garboard_problem{code="apply_stalled"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} takes no writes: most often the disk of its backend is full.'
          runbook: troubleshooting.md#disk-full
      - alert: GarboardLogDamaged
        expr: max without (code, severity) (garboard_problem{code="wal_damaged"}) == 1
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} has corrupted its WAL. The WAL was repaired; replace the disk.'
          runbook: troubleshooting.md#disk-corruption
      - alert: GarboardEngineDamaged
        expr: max without (code, severity) (garboard_problem{code="backend_damaged"}) == 1
        labels: {severity: critical}
        annotations:
          summary: 'The disk of {{ $labels.instance }} has corrupted its backend.'
          runbook: troubleshooting.md#disk-corruption
      - alert: GarboardSlowDisk
        expr: max without (code, severity) (garboard_problem{code=~"disk_slow|disk_hung"}) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} is slow: a WAL fsync takes over 100 ms.'
          runbook: troubleshooting.md#slow-disk-or-broken-link
      - alert: GarboardBrokenLink
        expr: etcd_network_active_peers == 0 and on (job, instance) garboard_problem{code="broken_link"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot reach member {{ $labels.Remote }}, which another member reaches.'
          runbook: troubleshooting.md#slow-disk-or-broken-link
      - alert: GarboardSpaceRunsOut
        expr: garboard_quota_used_bytes / etcd_server_quota_backend_bytes and on (job, instance) garboard_problem{code="quota_nearly_full"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota: at the quota, writes are refused.'
          runbook: space.md#writes-fail-with-database-space-exceeded
      - alert: GarboardWritesRefused
        expr: garboard_writes_refused == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is at its {{ $labels.cause }} and refuses writes{{ with $labels.resource }} of {{ . }}{{ end }}{{ with $labels.resource_namespace }} in namespace {{ . }}{{ end }}{{ with $labels.control_plane }} under {{ . }}{{ end }}{{ if not (or $labels.resource $labels.control_plane) }}: the store is too small, and no resource stands out{{ end }}.'
          runbook: space.md#writes-fail-with-database-space-exceeded
      - alert: GarboardMemoryRunsOut
        expr: garboard_suggested_memory_limit_bytes and on (job, instance) garboard_problem{code="memory_nearly_full"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Keys and leases nearly fill the heap of {{ $labels.instance }}: delete some, or set its memory limit to {{ $value | humanize1024 }}.'
          runbook: space.md#writes-fail-with-database-space-exceeded
      - alert: GarboardReadsWait
        expr: max without (code, severity) (garboard_problem{code="reads_slow"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Reads on {{ $labels.instance }} wait long for the leader to confirm that it leads: check the peer connections.'
          runbook: troubleshooting.md#slow-requests
      - alert: GarboardAppliesSlowly
        expr: max without (code, severity) (garboard_problem{code="applies_slow"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is slow to apply writes: large transactions, or a slow disk under the backend.'
          runbook: troubleshooting.md#slow-requests
      - alert: GarboardWatchersLag
        expr: max without (code, severity) (garboard_problem{code="watchers_lagging"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Watchers of {{ $labels.instance }} do not keep up with what is written.'
          runbook: troubleshooting.md#slow-or-overloading-clients
      - alert: GarboardKeyServiceDown
        expr: |
          max without (code, severity) (garboard_problem{code="key_service_down"}) == 1
          or (garboard_encryption_key_service_up == 0) unless on (job, instance) garboard_problem{code="key_service_down"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} does not reach its key service: after a restart it could not read encrypted values.'
          runbook: encryption.md#troubleshooting
      - alert: GarboardKeyringClosed
        expr: |
          max without (code, severity) (garboard_problem{code="keyring_closed"}) == 1
          or (garboard_encryption_open_epochs == 0 and garboard_encryption_enabled == 1) unless on (job, instance) garboard_problem{code="keyring_closed"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot read or write encrypted values: its key service is down, or lacks the key.'
          runbook: encryption.md#troubleshooting
      # A member encrypts them within seconds, so this is for proxies.
      - alert: GarboardSecretsInClear
        expr: garboard_encryption_secrets_in_clear == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Secrets under {{ $labels.prefix }} are not encrypted behind {{ $labels.instance }}: if their API servers use the proxies, add that prefix to the encryption config.'
          runbook: encryption.md#other-prefixes
      - alert: GarboardValuesUnreadable
        expr: |
          garboard_encryption_unreadable_rows and on (job, instance) garboard_problem{code="values_unreadable"} == 1
          or (garboard_encryption_unreadable_rows > 0) unless on (job, instance) garboard_problem{code="values_unreadable"}
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} encrypted values cannot be decrypted on {{ $labels.instance }}.'
          runbook: encryption.md#troubleshooting
      - alert: GarboardDataKeysPileUp
        expr: |
          garboard_encryption_epochs_in_use and on (job, instance) garboard_problem{code="data_keys_pile_up"} == 1
          or (garboard_encryption_epochs_in_use > 5) unless on (job, instance) garboard_problem{code="data_keys_pile_up"}
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} data keys are in use on {{ $labels.instance }}: the re-encryption after a rotation does not finish.'
          runbook: encryption.md#rotate-keys
      - alert: GarboardBackupLate
        expr: max by (job) (garboard_problem{code="backup_late"}) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The newest backup is too old, or the clock of the member that writes them is wrong.'
          runbook: backup-restore.md#monitoring
      - alert: GarboardBackupUnproven
        expr: max by (job) (garboard_problem{code="backup_unproven"}) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'No backup was restored as a test for two days.'
          runbook: backup-restore.md#monitoring
      - alert: GarboardBackupDiffers
        expr: max without (code, severity) (garboard_problem{code="backup_differs"}) == 1
        labels: {severity: critical}
        annotations:
          summary: 'A backup that was restored as a test is not what {{ $labels.instance }} has. A full backup follows.'
          runbook: backup-restore.md#monitoring
      - alert: GarboardBackupUnreadable
        expr: garboard_backup_unreadable_files and on (job, instance) garboard_problem{code="backup_unreadable"} == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} files of the backup need a key that was retired.'
          runbook: backup-restore.md#monitoring
      - alert: GarboardBackupHasGap
        expr: max without (code, severity) (garboard_problem{code="backup_gap"}) == 1
        labels: {severity: warning}
        annotations:
          summary: 'Some revisions cannot be restored: the backup store was down for too long, or files or their key were lost.'
          runbook: backup-restore.md#monitoring
      - alert: GarboardCertificateExpires
        expr: garboard_tls_expiry_timestamp_seconds - time() < 14 * 24 * 60 * 60
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.use }} {{ $labels.file }} of {{ $labels.instance }} expires within 14 days.'
          runbook: tls-and-auth.md#a-certificate-expires
      - alert: GarboardTlsReloadFailed
        expr: garboard_tls_reload_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot use its changed {{ $labels.use }} TLS files, and would fail to restart.'
          runbook: tls-and-auth.md#a-reload-fails
      - alert: GarboardMemberWaits
        expr: garboard_self_managed_waiting == 1 or on (job, instance) garboard_problem{code="member_waiting"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is not ready ({{ or $labels.reason "starting" }}). Its log and /readyz name the command that decides.'
          runbook: troubleshooting.md#when-a-member-waits
      - alert: GarboardSettingIgnored
        expr: max without (code, severity) (garboard_problem{code="setting_ignored"}) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} does not carry out its restore or continue-from setting. Its log says why.'
          runbook: disaster-recovery.md#recovery-settings
      - alert: GarboardDataSetAside
        expr: max without (code, severity) (garboard_problem{code="data_set_aside"}) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} keeps data that it has set aside. Delete it once you do not need it.'
          runbook: data-directory.md#kept-copies
      - alert: GarboardBackupStoreShared
        expr: max without (code, severity) (garboard_problem{code="backup_store_shared"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The backup store of {{ $labels.instance }} holds another lineage, so no restore is automatic.'
          runbook: backup-store.md#lineages-and-timelines
