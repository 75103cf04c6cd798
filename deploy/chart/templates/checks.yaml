{{- /* What the schema cannot check, or cannot explain. */}}
{{- $v := .Values }}
{{- if not $v.image }}
  {{- fail "image is not set: build one with bin/package, push it, and pass --set image=REGISTRY/garboard:TAG" }}
{{- end }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" (include "garboard.name" .)) }}
  {{- fail "the release's name becomes a host name: use up to 52 letters, digits and dashes, with a letter first" }}
{{- end }}
{{- if eq $v.mode "proxy" }}
  {{- if not $v.proxy.upstream }}
    {{- fail "proxy.upstream is empty: list etcd's client URLs" }}
  {{- end }}
  {{- if not (kindIs "bool" $v.encryption.enabled) }}
    {{- fail "set encryption.enabled: false while any API server uses etcd directly, since it could not read what the proxies encrypt, and true once all use the proxies. A release that encrypts already, as it did by default until 0.5.0, needs true" }}
  {{- end }}
  {{- if or $v.backend $v.backendOptions $v.backup $v.events.enabled }}
    {{- fail "a proxy stores nothing: remove backend, backendOptions, backup and events" }}
  {{- end }}
{{- else if $v.proxy.upstream }}
  {{- fail "proxy.upstream is set, but this mode would start an empty store: set mode=proxy" }}
{{- end }}
{{- if and ($v.auth).enabled (ne $v.mode "cluster") }}
  {{- fail "auth.enabled is for mode cluster: a sidecar has only its own API server as a client, and a proxy has etcd's users" }}
{{- end }}
{{- if and $v.backend (not (has $v.backend (list "lmdb" "sqlite"))) (not $v.plugins) }}
  {{- fail (printf "backend %s is not built in: use lmdb or sqlite, or add its image to plugins" $v.backend) }}
{{- end }}
{{- if and $v.backup (not $v.backup.store) }}
  {{- fail "backup.store is not set: give its type and options" }}
{{- end }}
{{- range $key, $period := pick ($v.backup | default dict) "keep" "keepDaily" "keepWeekly" "keepMonthly" }}
  {{- if regexMatch "^[^hs]*[1-9][^hs]*m[^hs]*$" (toString $period) }}
    {{- fail (printf "backup.%s: the unit m could mean minutes or months. Write 90d for three months, or 180s for three minutes" $key) }}
  {{- end }}
{{- end }}
{{- with regexFind `(?i)"[a-z_-]*(pin|password|secret|token|(access|secret)[_-]?key)":["0-9]` (toJson (list $v.encryption.config $v.backup)) }}
  {{- fail (printf "%s would be readable in a ConfigMap: put it in the Secret that secrets.credentials names, and name its file in /etc/garboard/credentials" (regexFind "[A-Za-z_-]+" .)) }}
{{- end }}
{{- if and (not (include "garboard.selfManaged" .)) (or $v.replicas $v.restore $v.continueFrom) }}
  {{- fail "replicas, restore and continueFrom need self-managed members: set selfManaged=true, or proxy.replicas for a proxy" }}
{{- end }}
{{- if and $v.witness (not $v.backup) }}
  {{- fail "witness is set, but there is no backup store: set backup" }}
{{- end }}
{{- if and $v.witness $v.events.enabled (eq (include "garboard.replicas" .) "2") }}
  {{- fail "the store for events has no witness, so two replicas would not survive a failure: set events.enabled=false" }}
{{- end }}
{{- if and $v.restore (not $v.backup) }}
  {{- fail "restore is set, but there is no backup store: set backup" }}
{{- end }}
{{- if and ($v.restore).to ($v.restore).toRevision }}
  {{- fail "give either restore.to or restore.toRevision" }}
{{- end }}
{{- with $v.continueFrom }}
  {{- $wanted := include "garboard.initialCluster" (list $ 2380) }}
  {{- if not (contains (print "," .member "=") (print "," $wanted)) }}
    {{- fail (printf "continueFrom.member %s is not one of the release's Pods, such as %s-0: correct it, or remove continueFrom" .member (include "garboard.name" $)) }}
  {{- end }}
{{- end }}
{{- if and (eq $v.mode "embedded") (not (contains "/charts/" .Template.Name)) }}
  {{- fail "mode=embedded starts no Pod: use it from a chart that depends on this one, as examples/kubernetes/control-plane does" }}
{{- end }}
{{- if and (contains "/etc/garboard/credentials/" (include "garboard.config" .)) (not $v.secrets.credentials) (not $v.extraVolumeMounts) }}
  {{- fail "nothing is mounted at /etc/garboard/credentials: name your Secret in secrets.credentials" }}
{{- end }}
{{- /* Only a safety net: it renders nothing, and is skipped where lookup has no cluster, as in helm template. */}}
{{- if and (ne $v.mode "proxy") (not (include "garboard.selfManaged" .)) }}
  {{- $size := (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "garboard.name" .)).spec | default dict | dig "replicas" 0 | int }}
  {{- if and $size (ne $size (include "garboard.replicas" . | int)) }}
    {{- fail (printf "the release has %d members: set replicas=%s before selfManaged=false" $size (include "garboard.replicas" .)) }}
  {{- end }}
{{- end }}
