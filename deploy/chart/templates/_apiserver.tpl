{{- /* Whether the Pod has the volume with the API server's certificate and token key. */}}
{{- define "garboard.hasApiserverSecret" }}
{{- if or (eq .Values.mode "sidecar") (and (eq .Values.mode "embedded") .Values.apiserver.certificates) }}true{{ end }}
{{- end }}

{{- define "garboard.serviceRange" }}
{{- $range := .Values.apiserver.serviceRange | default "10.96.0.0/16" }}
{{- range .Values.apiserver.extraArgs }}
  {{- if hasPrefix "--service-cluster-ip-range=" . }}{{ $range = splitList "=" . | last }}{{ end }}
{{- end }}
{{- $range }}
{{- end }}

{{- /* Separated by commas. Pods reach the API server at the first address of the Service range. */}}
{{- define "garboard.apiserverHosts" -}}
127.0.0.1,::1,localhost,{{ include "garboard.host" . }},kubernetes,kubernetes.default,kubernetes.default.svc,kubernetes.default.svc.cluster.local
{{- range include "garboard.serviceRange" . | splitList "," }}
  {{- $network := splitList "/" . | first }}
  {{- if contains ":" $network }},{{ trimSuffix "0" $network }}1
  {{- else }},{{ regexFind "^.*[.]" $network }}{{ splitList "." $network | last | add1 }}
  {{- end }}
{{- end }}
{{- range .Values.apiserver.extraSANs }},{{ . }}{{ end }}
{{- end }}

{{- define "garboard.apiserver" -}}
- name: kube-apiserver
  image: {{ quote .Values.apiserver.image }}
  command: [kube-apiserver]
  args:
    {{- include "garboard.apiserverArgs" . | nindent 4 }}
    - --tls-cert-file=/etc/apiserver/tls.crt
    - --tls-private-key-file=/etc/apiserver/tls.key
    - --client-ca-file=/etc/apiserver/ca.crt
    - --authorization-mode=Node,RBAC
    - --enable-admission-plugins=NodeRestriction
    - --service-account-issuer=https://kubernetes.default.svc
    - --service-account-key-file=/etc/apiserver/sa.key
    - --service-account-signing-key-file=/etc/apiserver/sa.key
    - --service-cluster-ip-range={{ include "garboard.serviceRange" . }}
    {{- if include "garboard.serviceRange" . | splitList "," | first | contains ":" }}
    # The advertised address must have the Service range's IP family, and takes its family from the bind address.
    - "--bind-address=::"
    {{- end }}
    # Without this flag, open watches delay a shutdown by a minute.
    - --shutdown-watch-termination-grace-period=2s
    {{- range .Values.apiserver.extraArgs }}
    - {{ quote . }}
    {{- end }}
  ports: [{name: https, containerPort: 6443}]
  startupProbe: {httpGet: {scheme: HTTPS, path: /livez, port: 6443}, periodSeconds: 2, timeoutSeconds: 15, failureThreshold: 150}
  # The probe includes the store, because only a restart makes kube-apiserver reload --etcd-cafile.
  livenessProbe: {httpGet: {scheme: HTTPS, path: "/livez?exclude=etcd-override-0", port: 6443}, timeoutSeconds: 15, failureThreshold: 12}
  readinessProbe: {httpGet: {scheme: HTTPS, path: /readyz, port: 6443}, timeoutSeconds: 15}
  resources: {{ toJson .Values.apiserver.resources }}
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    # The image's binary has this file capability, and exec fails without it.
    capabilities: {drop: [ALL], add: [NET_BIND_SERVICE]}
  volumeMounts:
    {{- include "garboard.apiserverMounts" . | nindent 4 }}
    {{- range .Values.apiserver.extraVolumeMounts }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
