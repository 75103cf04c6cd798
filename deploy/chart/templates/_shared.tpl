{{- define "garboard.name" }}{{ with .Values.fullnameOverride }}{{ tpl . $ }}{{ else }}{{ .Release.Name }}{{ end }}{{ end }}

{{- /* Whether members run beside an API server, ours or the parent chart's. */}}
{{- define "garboard.isSidecar" }}{{ if has .Values.mode (list "sidecar" "embedded") }}true{{ end }}{{ end }}

{{- /* Keeps our volumes' names apart from the parent chart's. */}}
{{- define "garboard.volumePrefix" }}{{ if eq .Values.mode "embedded" }}garboard-{{ end }}{{ end }}

{{- /* Selectors are immutable, so including the mode prevents an upgrade from changing it and reusing a member in another cluster. */}}
{{- define "garboard.labels" -}}
{app.kubernetes.io/name: garboard, app.kubernetes.io/instance: {{ include "garboard.name" . | quote }}, app.kubernetes.io/component: {{ .Values.mode }}}
{{- end }}

{{- define "garboard.selector" }}{{ include "garboard.podLabels" . | fromYaml | toJson }}{{ end }}

{{- define "garboard.metadata" -}}
metadata:
  name: {{ include "garboard.name" . | quote }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "garboard.labels" . }}
{{- end }}

{{- define "garboard.podSecurity" }}
{{- $default := dict "runAsNonRoot" true "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532 "fsGroupChangePolicy" "OnRootMismatch" -}}
securityContext: {{ .Values.podSecurityContext | default (set $default "seccompProfile" (dict "type" "RuntimeDefault")) | toJson }}
{{- end }}

{{- define "garboard.restricted" -}}
securityContext: {{ with .Values.securityContext }}{{ toJson . }}{{ else -}}
{allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}
{{- end }}

{{- /* Takes (configuration, key file). A default in values.yaml would be merged into other providers' options. */}}
{{- define "garboard.file" }}
{{- $config := deepCopy (first .) }}
{{- $local := dict "provider" "local" "keyFile" (print "/etc/garboard/keys/" (last .)) }}
{{- set $config "keyService" ($config.keyService | default $local) | toYaml }}
{{- end }}

{{- define "garboard.encrypts" }}{{ if ne (toString .Values.encryption.enabled) "false" }}true{{ end }}{{ end }}

{{- define "garboard.config" }}
{{- if include "garboard.encrypts" . }}
encryption.yaml: |
  {{- include "garboard.file" (list .Values.encryption.config "kek") | nindent 2 }}
{{- end }}
{{- with .Values.backup }}
backup.yaml: |
  {{- include "garboard.file" (list . "backup.key") | nindent 2 }}
{{- end }}
{{- end }}

{{- /* The Secrets that Garboard mounts. */}}
{{- define "garboard.secrets" -}}
store {{ eq .Values.mode "proxy" | ternary "upstream" "peer" }}
{{- if or .Values.secrets.keys (contains "/etc/garboard/keys/" (include "garboard.config" .)) }} keys{{ end }}
{{- if .Values.secrets.credentials }} credentials{{ end }}
{{- end }}

{{- /* Takes (root, a key of the value `secrets`). */}}
{{- define "garboard.secretName" }}
{{- get (first .).Values.secrets (last .) | default (print (include "garboard.name" (first .)) "-" (last .)) }}
{{- end }}

{{- /* Helm would print a large number with an exponent. */}}
{{- define "garboard.renewal" }}{{ with .Values.secrets.renewal }}{{ kindIs "string" . | ternary . (int64 .) }}{{ end }}{{ end }}
