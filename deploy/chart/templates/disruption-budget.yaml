{{- if ne .Values.mode "sidecar" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "garboard.metadata" . }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ include "garboard.labels" . }}}
{{- end }}
