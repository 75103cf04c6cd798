{{- if include "garboard.selfManaged" . }}
{{- $v := .Values }}
{{- $continue := dict }}
{{- with $v.continueFrom }}{{ $continue = dict "continue-from" . }}{{ end }}
{{- $restore := dict }}
{{- with $v.restore }}
  {{- $restore = dict "restore" (omit . "toRevision") }}
  {{- /* Helm would print a large number with an exponent. */}}
  {{- with .toRevision }}{{ $_ := set $restore.restore "to-revision" (int64 . | toString) }}{{ end }}
{{- end -}}
# Running members follow this file. It is a hook, so that those that leave do so before the StatefulSet deletes their Pods.
apiVersion: v1
kind: ConfigMap
{{ include "garboard.hookMetadata" (list . "members" "pre-install,pre-upgrade,pre-rollback" 2) }}
data:
  main.yaml: |
    {{- merge (dict "initial-cluster" (include "garboard.initialCluster" (list . 2380))) $continue $restore | toYaml | nindent 4 }}
  events.yaml: |
    {{- merge (dict "initial-cluster" (include "garboard.initialCluster" (list . 2480))) $continue | toYaml | nindent 4 }}
---
apiVersion: batch/v1
kind: Job
{{ include "garboard.hookMetadata" (list . "leave" "pre-upgrade,pre-rollback" 3) }}
{{- $all := include "garboard.memberHosts" (list . (include "garboard.maxReplicas" .)) | splitList "," }}
{{- $leaving := slice $all (include "garboard.replicas" . | int) }}
{{ include "garboard.hookJob" (list . "" (concat (list "sh" "-c" (.Files.Get "files/await-leave") "await-leave") $leaving)) }}
{{- end }}
