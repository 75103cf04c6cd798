{{- /* Takes (root, "main" or "events"). */}}
{{- define "garboard.container" }}
{{- $root := first . }}
{{- $store := last . }}
{{- $v := $root.Values }}
{{- $main := eq $store "main" }}
{{- $sidecar := include "garboard.isSidecar" $root | eq "true" }}
{{- $prefix := include "garboard.volumePrefix" $root }}
{{- $proxy := eq $v.mode "proxy" }}
{{- $client := $main | ternary 2379 2479 }}
{{- $peer := add $client 1 }}
{{- $metrics := add $client 2 }}
{{- /* Restarting a proxy does not bring etcd back. */}}
{{- $live := $proxy | ternary "/livez?exclude=serializable_read" "/livez" | quote }}
{{- $managed := include "garboard.selfManaged" $root }}
{{- $member := print "$(POD_NAME)." (include "garboard.memberDomain" $root) }}
{{- $listen := $sidecar | ternary "127.0.0.1" "0.0.0.0" }}
{{- $host := $sidecar | ternary "127.0.0.1" $member -}}
- name: {{ $main | ternary "garboard" "events" }}
  image: {{ quote $v.image }}
  {{- if $sidecar }}
  restartPolicy: Always
  {{- end }}
  args:
    {{- if $proxy }}
    - proxy
    - {{ print "--upstream=" (join "," $v.proxy.upstream) | quote }}
    - --upstream-cacert=/etc/garboard/upstream/ca.crt
    - --upstream-cert=/etc/garboard/upstream/tls.crt
    - --upstream-key=/etc/garboard/upstream/tls.key
    {{- else }}
    - server
    - --data-dir=/var/lib/garboard/{{ $store }}
    - --initial-cluster-token={{ $store }}.{{ include "garboard.host" $root }}
    {{- if $managed }}
    - --self-managed
    - --cluster-file=/etc/garboard/members/{{ $store }}.yaml
    {{- else if not $sidecar }}
    - --initial-cluster={{ include "garboard.initialCluster" (list $root $peer) }}
    {{- end }}
    - --listen-peer-urls=https://{{ if $managed }}0.0.0.0{{ else }}{{ $listen }}{{ end }}:{{ $peer }}
    - --initial-advertise-peer-urls=https://{{ if $managed }}{{ $member }}{{ else }}{{ $host }}{{ end }}:{{ $peer }}
    - --peer-client-cert-auth
    - --peer-cert-file=/etc/garboard/peer/tls.crt
    - --peer-key-file=/etc/garboard/peer/tls.key
    - --peer-trusted-ca-file=/etc/garboard/peer/ca.crt
    - --advertise-client-urls=https://{{ $host }}:{{ $client }}
    {{- end }}
    - --name=$(POD_NAME)
    - --listen-client-urls=https://{{ $listen }}:{{ $client }}
    - --client-cert-auth
    - --cert-file=/etc/garboard/store/tls.crt
    - --key-file=/etc/garboard/store/tls.key
    - --trusted-ca-file=/etc/garboard/store/ca.crt
    - --listen-metrics-urls=http://0.0.0.0:{{ $metrics }}
    {{- if $main }}
    {{- with $v.backend }}
    - {{ print "--backend=" . | quote }}
    {{- end }}
    {{- range $name, $value := $v.backendOptions }}
    {{- /* Helm would print a large number with an exponent. */}}
    {{- $text := kindIs "string" $value | ternary $value (toJson $value) }}
    {{- if contains "," $text }}{{ $text = printf `"%s"` (replace `"` `""` $text) }}{{ end }}
    - {{ printf "--backend-option=%s=%s" $name $text | quote }}
    {{- end }}
    {{- if $v.plugins }}
    - --plugin-dir=/etc/garboard/plugins
    {{- end }}
    {{- if include "garboard.encrypts" $root }}
    - --encryption-config=/etc/garboard/config/encryption.yaml
    {{- end }}
    {{- if ($v.console).enabled }}
    - --console-listen-url=http://127.0.0.1:2378
    - --console-token-file=/etc/garboard/console/token
    {{- end }}
    {{- if $v.backup }}
    - --backup-config=/etc/garboard/config/backup.yaml
    {{- end }}
    {{- if $v.witness }}
    - --witness
    {{- end }}
    {{- end }}
    {{- range $main | ternary $v.extraArgs $v.events.extraArgs }}
    - {{ quote . }}
    {{- end }}
  env:
    - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
    {{- if $managed }}
    - {name: GARBOARD_LEAVE_FILE, value: /etc/garboard/members/{{ $store }}-next.yaml}
    {{- end }}
    {{- range $main | ternary $v.extraEnv list }}
    - {{ toJson . }}
    {{- end }}
  ports: [{name: {{ $store }}-metrics, containerPort: {{ $metrics }}}]
  {{- /* A sidecar's probe holds the API server back. It allows an hour, because a change of backend converts the data first. */}}
  {{- /* The probe ignores the keyring, since the key service may need that API server. */}}
  startupProbe: {httpGet: {path: {{ $sidecar | ternary (quote "/readyz?exclude=encryption") $live }}, port: {{ $metrics }}}, periodSeconds: 2, timeoutSeconds: 15, failureThreshold: 1800}
  livenessProbe: {httpGet: {path: {{ $live }}, port: {{ $metrics }}}, timeoutSeconds: 15, failureThreshold: 8}
  readinessProbe: {httpGet: {path: {{ if $v.readyWithoutKeys }}"/readyz?exclude=encryption"{{ else }}"/readyz?strict"{{ end }}, port: {{ $metrics }}}, timeoutSeconds: 15}
  resources: {{ $main | ternary $v.resources $v.events.resources | toJson }}
  {{ include "garboard.restricted" $root }}
  volumeMounts:
    - {name: {{ $prefix }}tmp, mountPath: /tmp, subPath: {{ $store }}}
    {{- if not $proxy }}
    - {name: {{ $prefix }}data, mountPath: /var/lib/garboard}
    {{- end }}
    {{- if $managed }}
    - {name: {{ $prefix }}members, mountPath: /etc/garboard/members, readOnly: true}
    {{- end }}
    {{- range $main | ternary (print "config plugins " (include "garboard.secrets" $root)) "store peer" | splitList " " }}
    - {name: {{ $prefix }}{{ . }}, mountPath: /etc/garboard/{{ . }}, readOnly: true}
    {{- end }}
    {{- if and $main ($v.console).enabled }}
    - {name: {{ $prefix }}console, mountPath: /etc/garboard/console, readOnly: true}
    {{- end }}
    {{- if and $main $v.vaultAudience }}
    - {name: {{ $prefix }}vault, mountPath: /etc/garboard/vault, readOnly: true}
    {{- end }}
    {{- range $main | ternary $v.extraVolumeMounts list }}
    - {{ toJson . }}
    {{- end }}
{{- end }}

{{- /* An idle container for commands, so that one that exceeds its memory limit does not kill the member. */}}
{{- define "garboard.tools" }}
{{- $prefix := include "garboard.volumePrefix" . -}}
- name: tools
  image: {{ quote .Values.image }}
  restartPolicy: Always
  command: [sh, -c, "trap exit TERM; while :; do sleep 86400 & wait; done"]
  workingDir: /tmp
  env:
    - {name: ETCDCTL_ENDPOINTS, value: "https://127.0.0.1:2379"}
    - {name: ETCDCTL_CACERT, value: /etc/garboard/store/ca.crt}
    - {name: ETCDCTL_CERT, value: /etc/garboard/store/tls.crt}
    - {name: ETCDCTL_KEY, value: /etc/garboard/store/tls.key}
    {{- range .Values.extraEnv }}
    {{- /* The member's heap may not fit here. */}}
    {{- if ne .name "GARBOARD_JAVA_OPTS" }}
    - {{ toJson . }}
    {{- end }}
    {{- end }}
  resources: {{ with .Values.tools.resources }}{{ toJson . }}{{ else }}{requests: {cpu: 1m, memory: 16Mi}, limits: {memory: 512Mi}}{{ end }}
  {{ include "garboard.restricted" . }}
  volumeMounts:
    - {name: {{ $prefix }}tmp, mountPath: /tmp, subPath: tools}
    {{- range without (print "config plugins " (include "garboard.secrets" .) | splitList " ") "peer" }}
    - {name: {{ $prefix }}{{ . }}, mountPath: /etc/garboard/{{ . }}, readOnly: true}
    {{- end }}
    {{- if .Values.vaultAudience }}
    - {name: {{ $prefix }}vault, mountPath: /etc/garboard/vault, readOnly: true}
    {{- end }}
    {{- range .Values.extraVolumeMounts }}
    - {{ toJson . }}
    {{- end }}
{{- end }}

{{- /* Keeps the Pod out of the client Service until authentication is on. Unlike a hook, it also runs when members start over. */}}
{{- define "garboard.auth" }}
{{- $ports := .Values.events.enabled | ternary "2379 2479" "2379" -}}
- name: auth
  image: {{ quote .Values.image }}
  command: {{ concat (list "sh" "-c" (.Files.Get "files/enable-auth") "enable-auth" $ports) (.Values.auth.rootUsers | default (list "admin" "store")) | toJson }}
  workingDir: /tmp
  env:
    - {name: ETCDCTL_CACERT, value: /etc/garboard/store/ca.crt}
    - {name: ETCDCTL_CERT, value: /etc/garboard/store/tls.crt}
    - {name: ETCDCTL_KEY, value: /etc/garboard/store/tls.key}
  readinessProbe: {exec: {command: [test, -f, /tmp/enabled]}, timeoutSeconds: 15}
  resources: {requests: {cpu: 1m, memory: 16Mi}, limits: {memory: 128Mi}}
  {{ include "garboard.restricted" . }}
  volumeMounts:
    - {name: tmp, mountPath: /tmp, subPath: auth}
    - {name: store, mountPath: /etc/garboard/store, readOnly: true}
{{- end }}
