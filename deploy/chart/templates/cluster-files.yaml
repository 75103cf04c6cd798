{{- if include "garboard.selfManaged" . }}
{{- $v := .Values }}
{{- $name := include "garboard.name" . }}
{{- $main := dict "initial-cluster" (include "garboard.initialCluster" (list . 2380)) }}
{{- $events := dict "initial-cluster" (include "garboard.initialCluster" (list . 2480)) }}
{{- with $v.continueFrom }}{{ $_ := set $main "continue-from" . }}{{ end }}
{{- with $v.restore }}
  {{- $_ := set $main "restore" (omit . "toRevision") }}
  {{- /* Helm would print a large number with an exponent. */}}
  {{- with .toRevision }}{{ $_ := set $main.restore "to-revision" (kindIs "string" . | ternary . (int64 . | toString)) }}{{ end }}
{{- end }}
{{- /* Events have no backups. After either decision they continue with whatever is left, unless they have a quorum. */}}
{{- if or $v.restore $v.continueFrom }}
  {{- $id := include "garboard.recoveryId" . }}
  {{- $_ := set $events "continue-from" (dict "id" $id "member" (($v.continueFrom).member | default (print $name "-0"))) }}
{{- end -}}
# Running members reload these files when they change.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-cluster
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "garboard.labels" . }}
  {{- if or $v.restore $v.continueFrom }}
  annotations: {checksum/other-values: {{ include "garboard.otherValues" . | quote }}}
  {{- end }}
data:
  main.yaml: |
    {{- toYaml $main | nindent 4 }}
  events.yaml: |
    {{- toYaml $events | nindent 4 }}
{{- end }}
