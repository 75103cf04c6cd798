{{- /* The parts of a member's Pod, for workload.yaml and for other charts: docs/chart-reference.md. Their names must stay. */}}

{{- define "garboard.statefulSetSpec" -}}
replicas: {{ include "garboard.replicas" . }}
serviceName: {{ include "garboard.name" . | quote }}
# No member is ready until a quorum has started.
podManagementPolicy: Parallel
volumeClaimTemplates:
  - metadata: {name: {{ include "garboard.volumePrefix" . }}data}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: {{ .Values.storage.size }}}}
      {{- with .Values.storage.className }}
      storageClassName: {{ quote . }}
      {{- end }}
{{- end }}

{{- define "garboard.podLabels" }}
{{- if eq .Values.mode "embedded" -}}
garboard-cluster: {{ include "garboard.name" . | quote }}
{{- else }}
{{- include "garboard.labels" . | fromYaml | toYaml }}
{{- end }}
{{- end }}

{{- /* The configuration and the store's CA are read at startup, so a change must restart the Pods. */}}
{{- define "garboard.podAnnotations" -}}
checksum/{{ include "garboard.volumePrefix" . }}config: {{ print (include "garboard.config" .) (include "garboard.renewal" .) | sha256sum | quote }}
{{- end }}

{{- define "garboard.podSpec" }}
{{- $v := .Values }}
{{- $labels := include "garboard.selector" . -}}
automountServiceAccountToken: false
# A Service named etcd or garboard would set variables that look like flags.
enableServiceLinks: false
# A member may have to leave its cluster first.
terminationGracePeriodSeconds: 180
{{ include "garboard.podSecurity" . }}
{{- range $field, $value := pick $v "imagePullSecrets" "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- if and ($v.serviceAccount).create (not $v.serviceAccountName) }}
serviceAccountName: {{ include "garboard.name" . | quote }}
{{- end }}
{{- with $v.topologySpreadConstraints }}
topologySpreadConstraints:
  {{- range . }}
  - {{ set (deepCopy .) "labelSelector" (.labelSelector | default (dict "matchLabels" (fromYaml $labels))) | toJson }}
  {{- end }}
{{- end }}
{{- if not $v.affinity }}
{{- $apart := printf "{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: %s}}" $labels }}
affinity:
  podAntiAffinity:
    {{- if eq $v.mode "proxy" }}
    preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ $apart }}}]
    {{- else }}
    requiredDuringSchedulingIgnoredDuringExecution: [{{ $apart }}]
    {{- end }}
{{- end }}
{{- end }}

{{- define "garboard.members" }}
{{- include "garboard.container" (list . "main") }}
{{- if .Values.events.enabled }}
{{ include "garboard.container" (list . "events") }}
{{- end }}
{{- if (.Values.auth).enabled }}
{{ include "garboard.auth" . }}
{{- end }}
{{- end }}

{{- define "garboard.initContainers" }}
{{- range .Values.plugins }}
- name: plugin-{{ .name }}
  image: {{ quote .image }}
  command: {{ .command | default (list "cp" "-Rf" "/plugin/." "/target") | toJson }}
  resources: {{ toJson $.Values.resources }}
  {{ include "garboard.restricted" $ }}
  volumeMounts: [{name: {{ include "garboard.volumePrefix" $ }}plugins, mountPath: /target, subPath: {{ quote .name }}}]
{{- end }}
{{- if (.Values.console).enabled }}
{{- if eq .Values.mode "proxy" }}{{ fail "console.enabled: a proxy has no console" }}{{ end }}
- name: console-token
  image: {{ quote .Values.image }}
  command: [sh, -ec, "umask 077; cd /console; [ -s token ] || head -c 32 /dev/urandom | sha256sum | cut -c 1-64 >token"]
  resources: {{ toJson .Values.resources }}
  {{ include "garboard.restricted" . }}
  volumeMounts: [{name: {{ include "garboard.volumePrefix" . }}console, mountPath: /console}]
{{- end }}
{{- range .Values.extraInitContainers }}
- {{ toJson . }}
{{- end }}
{{- /* The tools container starts first, so that it is available while the member waits to start. */}}
{{- if (.Values.tools).enabled }}
{{ include "garboard.tools" . }}
{{- end }}
{{- if include "garboard.isSidecar" . }}
{{ include "garboard.members" . }}
{{- end }}
{{- end }}

{{- define "garboard.volumes" }}
{{- $name := include "garboard.name" . }}
{{- $prefix := include "garboard.volumePrefix" . -}}
- {name: {{ $prefix }}tmp, emptyDir: {}}
- {name: {{ $prefix }}plugins, emptyDir: {}}
{{- if (.Values.console).enabled }}
- {name: {{ $prefix }}console, emptyDir: {medium: Memory}}
{{- end }}
{{- with .Values.vaultAudience }}
- name: {{ $prefix }}vault
  projected: {sources: [{serviceAccountToken: {path: token, audience: {{ quote . }}}}]}
{{- end }}
- {name: {{ $prefix }}config, configMap: {name: {{ quote $name }}}}
{{- if include "garboard.selfManaged" . }}
- name: {{ $prefix }}members
  projected: {sources: [{configMap: {name: {{ $name }}-cluster}}, {configMap: {name: {{ $name }}-leave, optional: true}}]}
{{- end }}
{{- range include "garboard.secrets" . | splitList " " }}
- {name: {{ $prefix }}{{ . }}, secret: {secretName: {{ include "garboard.secretName" (list $ .) | quote }}, defaultMode: 0440}}
{{- end }}
{{- if include "garboard.hasApiserverSecret" . }}
- name: {{ $prefix }}apiserver
  projected:
    defaultMode: 0440
    # If several sources have an sa.key, the last one wins.
    sources:
      {{- if not .Values.secrets.serviceAccount }}
      - secret: {name: {{ $name }}-ca, items: [{key: sa.key, path: sa.key}], optional: true}
      {{- end }}
      - secret: {name: {{ include "garboard.secretName" (list . "apiserver") | quote }}}
      {{- with .Values.secrets.serviceAccount }}
      - secret: {name: {{ quote . }}, items: [{key: sa.key, path: sa.key}]}
      {{- end }}
{{- end }}
{{- range .Values.extraVolumes }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "garboard.apiserverArgs" -}}
- --etcd-servers=https://127.0.0.1:2379
{{- if .Values.events.enabled }}
- --etcd-servers-overrides=/events#https://127.0.0.1:2479
{{- end }}
- --etcd-cafile=/etc/garboard/store/ca.crt
- --etcd-certfile=/etc/garboard/store/tls.crt
- --etcd-keyfile=/etc/garboard/store/tls.key
# A store that is only slow must not fail the liveness probe.
- --etcd-healthcheck-timeout=14s
{{- end }}

{{- define "garboard.apiserverMounts" -}}
- {name: {{ include "garboard.volumePrefix" . }}store, mountPath: /etc/garboard/store}
{{- if include "garboard.hasApiserverSecret" . }}
- {name: {{ include "garboard.volumePrefix" . }}apiserver, mountPath: /etc/apiserver}
{{- end }}
{{- end }}
