apiVersion: v1
kind: ConfigMap
{{ include "garboard.metadata" . }}
data:
  {{- include "garboard.config" . | trim | nindent 2 }}
