{{- if and (eq .Values.mode "sidecar") (include "garboard.selfManaged" .) }}
{{- range include "garboard.replicas" . | int | until }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ . }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "garboard.labels" $ }}
spec:
  selector: {statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ . }}}
  clusterIP: None
  # Members must find each other to become ready.
  publishNotReadyAddresses: true
  ports: [{name: peer, port: 2380}]
{{- end }}
{{- end }}
