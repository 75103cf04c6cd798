{{- $v := .Values }}
{{- $sidecar := eq $v.mode "sidecar" }}
{{- $proxy := eq $v.mode "proxy" }}
{{- $labels := include "garboard.labels" . -}}
apiVersion: apps/v1
kind: {{ $proxy | ternary "Deployment" "StatefulSet" }}
{{ include "garboard.metadata" . }}
spec:
  selector: {matchLabels: {{ $labels }}}
  {{- if $proxy }}
  replicas: {{ $v.proxy.replicas }}
  {{- else }}
  replicas: {{ include "garboard.replicas" . }}
  serviceName: {{ quote .Release.Name }}
  # No member is ready until a quorum has started.
  podManagementPolicy: Parallel
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $v.storage.size }}}}
        {{- with $v.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
  {{- end }}
  template:
    metadata:
      labels: {{ merge (fromYaml $labels) ($v.podLabels | default dict) | toJson }}
      annotations:
        {{- range $name, $value := omit ($v.podAnnotations | default dict) "checksum/config" "kubectl.kubernetes.io/default-container" }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
        kubectl.kubernetes.io/default-container: garboard
        # The files are read at startup, so a change must restart the Pods.
        checksum/config: {{ include "garboard.config" . | sha256sum | quote }}
    spec:
      automountServiceAccountToken: false
      # A Service named etcd or garboard would set variables that look like flags.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 90
      {{ include "garboard.podSecurity" . }}
      {{- range $field, $value := pick $v "imagePullSecrets" "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
      {{- if $value }}
      {{ $field }}: {{ toJson $value }}
      {{- end }}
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
          {{- if $proxy }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ $apart }}}]
          {{- else }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ $apart }}]
          {{- end }}
      {{- end }}
      initContainers:
        {{- range $v.plugins }}
        - name: plugin-{{ .name }}
          image: {{ quote .image }}
          command: {{ .command | default (list "cp" "-Rf" "/plugin/." "/target") | toJson }}
          resources: {{ toJson $v.resources }}
          {{ include "garboard.restricted" $ }}
          volumeMounts: [{name: plugins, mountPath: /target, subPath: {{ quote .name }}}]
        {{- end }}
        {{- range $v.extraInitContainers }}
        - {{ toJson . }}
        {{- end }}
      {{- if not $sidecar }}
      containers:
      {{- end }}
        {{- include "garboard.container" (list . "main") | nindent 8 }}
        {{- if $v.events.enabled }}
        {{- include "garboard.container" (list . "events") | nindent 8 }}
        {{- end }}
      {{- if $sidecar }}
      containers:
        {{- include "garboard.apiserver" . | nindent 8 }}
      {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: plugins, emptyDir: {}}
        - {name: config, configMap: {name: {{ quote .Release.Name }}}}
        {{- if include "garboard.selfManaged" . }}
        - {name: members, configMap: {name: {{ .Release.Name }}-members}}
        {{- end }}
        {{- range print (include "garboard.secrets" .) ($sidecar | ternary " apiserver" "") | splitList " " }}
        - {name: {{ . }}, secret: {secretName: {{ get $v.secrets . | default (print $.Release.Name "-" .) | quote }}, defaultMode: 0440}}
        {{- end }}
        {{- range $v.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
