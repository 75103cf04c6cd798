{{- /* Takes (root, name suffix, events, weight). Helm deletes a hook's earlier object before it creates the next. */}}
{{- define "garboard.hookMetadata" }}
{{- $root := index . 0 -}}
metadata:
  {{- /* A Job's name becomes a label value, which is limited to 63 characters. */}}
  name: {{ print (include "garboard.name" $root | trunc (len (index . 1) | sub 62 | int)) "-" (index . 1) | quote }}
  namespace: {{ quote $root.Release.Namespace }}
  labels: {{ include "garboard.hookLabels" $root }}
  annotations:
    helm.sh/hook: {{ index . 2 }}
    helm.sh/hook-weight: {{ index . 3 | quote }}
    helm.sh/hook-delete-policy: before-hook-creation{{ if ne (index . 1) "leave" }},hook-succeeded{{ end }}
{{- end }}

{{- define "garboard.hookLabels" -}}
{app.kubernetes.io/name: garboard, app.kubernetes.io/instance: {{ include "garboard.name" . | quote }}, app.kubernetes.io/component: hook}
{{- end }}

{{- /* Takes a dict: root, name, events, weight, command, and optionally account and env. */}}
{{- define "garboard.hookJob" }}
{{- $spec := include "garboard.hookJobSpec" . -}}
apiVersion: batch/v1
kind: Job
{{- /* kubectl apply cannot change a Job, so another spec gets another name. */}}
{{ include "garboard.hookMetadata" (list .root (print .name "-" (sha256sum $spec | trunc 6)) .events .weight) }}
{{ $spec }}
{{- end }}

{{- define "garboard.hookJobSpec" }}
{{- $root := .root }}
{{- $account := .account | default "" -}}
spec:
  ttlSecondsAfterFinished: 3600
  backoffLimit: 3
  activeDeadlineSeconds: 900
  template:
    metadata:
      labels: {{ include "garboard.hookLabels" $root }}
      {{- with ($root.Values.hooks).podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      automountServiceAccountToken: {{ ne $account "" }}
      {{- /* The members' account may hold pull secrets, but a chart creates it after the hooks, and may delete it before a rollback. */}}
      {{- $name := $account | default ($root.Values.hooks).serviceAccountName }}
      {{- if and (not $name) $root.Values.serviceAccountName (not ($root.Values.serviceAccount).create) }}
        {{- $name = ((lookup "v1" "ServiceAccount" $root.Release.Namespace $root.Values.serviceAccountName).metadata).name }}
      {{- end }}
      {{- with $name }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{ include "garboard.podSecurity" $root }}
      {{- range $field, $value := pick $root.Values "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" }}
      {{- if $value }}
      {{ $field }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      containers:
        - name: hook
          image: {{ quote $root.Values.image }}
          command: {{ toJson .command }}
          {{- with .env }}
          env: {{ toJson . }}
          {{- end }}
          resources: {requests: {cpu: 10m}, limits: {memory: 256Mi}}
          {{ include "garboard.restricted" $root }}
          volumeMounts: [{name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {medium: Memory}}]
{{- end }}

{{- /* A checksum of the chart's version and all values except the recovery settings. */}}
{{- define "garboard.otherValues" }}
{{- list .Chart.Version (omit .Values "restore" "continueFrom" "forceRollout") | toJson | sha256sum }}
{{- end }}

{{- /* The id of the Events cluster's decision. It changes with the id of either recovery setting. */}}
{{- define "garboard.recoveryId" }}
{{- list (.Values.restore).id (.Values.continueFrom).id | toJson | sha256sum | trunc 16 | print "disposable-" }}
{{- end }}
