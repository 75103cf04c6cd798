{{- /* Takes (root, name suffix, events, weight). Helm deletes a hook's earlier object before it creates the next. */}}
{{- define "garboard.hookMetadata" }}
{{- $root := index . 0 -}}
metadata:
  name: {{ print $root.Release.Name "-" (index . 1) | quote }}
  namespace: {{ quote $root.Release.Namespace }}
  labels: {{ include "garboard.hookLabels" $root }}
  annotations:
    helm.sh/hook: {{ index . 2 }}
    helm.sh/hook-weight: {{ index . 3 | quote }}
    helm.sh/hook-delete-policy: before-hook-creation{{ if ne (index . 1) "members" }},hook-succeeded{{ end }}
{{- end }}

{{- define "garboard.hookLabels" -}}
{app.kubernetes.io/name: garboard, app.kubernetes.io/instance: {{ quote .Release.Name }}, app.kubernetes.io/component: hook}
{{- end }}

{{- /* Takes (root, service account or "", command). */}}
{{- define "garboard.hookJob" }}
{{- $root := index . 0 }}
{{- $account := index . 1 -}}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 900
  template:
    metadata:
      labels: {{ include "garboard.hookLabels" $root }}
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      automountServiceAccountToken: {{ ne $account "" }}
      {{- with $account | default $root.Values.serviceAccountName }}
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
          command: {{ index . 2 | toJson }}
          resources: {requests: {cpu: 10m}, limits: {memory: 256Mi}}
          {{ include "garboard.restricted" $root }}
          volumeMounts: [{name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {medium: Memory}}]
{{- end }}
