{{- if .Values.monitoring.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "garboard.name" . | quote }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  selector: {matchLabels: {{ include "garboard.selector" . }}}
  podMetricsEndpoints:
    # The alert rules treat each job as one cluster, and etcd's rules match job names that contain "etcd".
    {{- range .Values.events.enabled | ternary (list "main" "events") (list "main") }}
    - port: {{ . }}-metrics
      relabelings: [{targetLabel: job, replacement: {{ $.Release.Namespace }}/{{ include "garboard.name" $ }}-etcd-{{ . }}}]
    {{- end }}
{{- end }}
