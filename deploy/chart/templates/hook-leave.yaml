{{- if include "garboard.selfManaged" . }}
{{- $size := include "garboard.replicas" . }}
{{- $hosts := include "garboard.memberHosts" (list . (include "garboard.maxReplicas" .)) | splitList "," -}}
# A member leaves its cluster when its Pod is deleted, if these files do not name it. By themselves they change nothing.
# A hook writes them before the upgrade, because the kubelet does not update the volumes of a Pod that is being deleted.
apiVersion: v1
kind: ConfigMap
{{ include "garboard.hookMetadata" (list . "leave" "pre-install,pre-upgrade,pre-rollback" 2) }}
data:
  main-next.yaml: "initial-cluster: {{ include "garboard.initialCluster" (list . 2380) }}"
  events-next.yaml: "initial-cluster: {{ include "garboard.initialCluster" (list . 2480) }}"
{{- $job := dict "root" . "name" "leave" "weight" 3 "command" (concat (list "sh" "-c" (.Files.Get "files/await-leave") "await-leave" $size) $hosts) }}
{{- /* Setting, correcting or cancelling a recovery restarts no Pod. If lookup has no cluster, such an upgrade is checked like any other. */}}
{{- $force := .Values.forceRollout | default false }}
{{- $files := include (print .Template.BasePath "/cluster-files.yaml") . | fromYaml }}
{{- with lookup "v1" "ConfigMap" .Release.Namespace $files.metadata.name }}
  {{- $before := omit (dig "data" "main.yaml" "" . | fromYaml) "initial-cluster" }}
  {{- $after := omit (get $files.data "main.yaml" | fromYaml) "initial-cluster" }}
  {{- /* An ordinary upgrade without --reuse-values removes the setting too. */}}
  {{- $alone := dig "metadata" "annotations" "checksum/other-values" "" . | eq (include "garboard.otherValues" $) }}
  {{- if and (not (deepEqual $before $after)) (or $after $alone) }}{{ $force = true }}{{ end }}
{{- end }}
{{- if not $force }}
---
{{ include "garboard.hookJob" (set $job "events" "pre-upgrade") }}
{{- end }}
---
# A rollback may be what repairs the member that is down.
{{- $_ := set $job "env" (list (dict "name" "ROLLOUT" "value" "force")) }}
{{ include "garboard.hookJob" (set $job "events" ($force | ternary "pre-upgrade,pre-rollback" "pre-rollback")) }}
{{- end }}
