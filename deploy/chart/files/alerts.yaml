# These rules are self-contained. Each alert names the section under docs/ that says what to do.
# Each cluster needs a job of its own. alerts.test.yaml has a case for each rule: promtool test rules alerts.test.yaml
groups:
  - name: garboard
    rules:
      # These two follow each member's list of problems. They leave out the codes that a rule below covers in full.
      - alert: GarboardUrgentProblem
        expr: garboard_problem{severity="urgent", code!~"member_down|member_waiting|writes_refused|key_service_down|keyring_closed|values_unreadable"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: run garboard status.'
          runbook: problems.md
      - alert: GarboardProblem
        expr: garboard_problem{severity="warning", code!~"memory_nearly_full|tls_reload_failed|data_keys_pile_up"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: run garboard status.'
          runbook: problems.md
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
      - alert: GarboardRunsAlone
        expr: garboard_witness_alone == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} runs alone, and has the only copy of the latest writes.'
          runbook: witness.md#monitoring
      # These two wait longer, so that a rolling restart fires nothing.
      - alert: GarboardMemberDown
        expr: max by (job) (garboard_problem{code="member_down"}) == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'A member of {{ $labels.job }} is down: garboard status names it.'
          runbook: troubleshooting.md#a-member-is-down
      - alert: GarboardMemberWaits
        expr: garboard_self_managed_waiting == 1 or on (job, instance) garboard_problem{code="member_waiting"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is not ready ({{ or $labels.reason "starting" }}). Its log and /readyz name the command that decides.'
          runbook: troubleshooting.md#when-a-member-waits
      # These two name the resource and the memory limit to set.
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
      # The rest also cover proxies, which have no list of problems.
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
      - alert: GarboardSecretsInClear
        expr: garboard_encryption_secrets_in_clear == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Secrets under {{ $labels.prefix }} are not encrypted behind {{ $labels.instance }}: if their API servers use the proxies, add that prefix to the encryption config.'
          runbook: proxy.md#encrypt-secrets
