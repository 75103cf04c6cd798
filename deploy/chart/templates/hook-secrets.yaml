{{- /* Creates the missing Secrets of the default names. Its Role cannot change or delete one, whatever renders this chart. */}}
{{- $name := .Release.Name }}
{{- $members := include "garboard.memberHosts" (list . (include "garboard.maxReplicas" .)) }}
{{- $service := print "127.0.0.1," (include "garboard.host" .) }}
{{- $cluster := printf "%s,%s-client.%s,%s" $service $name (include "garboard.domain" .) $members }}
{{- $flags := dict "keys" "--keys" "peer" (print "--peer=127.0.0.1," $members) "apiserver" (print "--apiserver=" $service) }}
{{- $_ := set $flags "store" (print "--store=" (eq .Values.mode "cluster" | ternary $cluster $service)) }}
{{- $missing := list }}
{{- range print (include "garboard.secrets" .) (eq .Values.mode "sidecar" | ternary " apiserver" "") | splitList " " }}
  {{- if and (hasKey $flags .) (not (get $.Values.secrets .)) (not (lookup "v1" "Secret" $.Release.Namespace (print $name "-" .))) }}
    {{- $missing = append $missing (get $flags .) }}
  {{- end }}
{{- end }}
{{- if and $missing (ne (toString .Values.secrets.create) "false") }}
{{- $hook := list . "secrets" "pre-install,pre-upgrade" }}
apiVersion: v1
kind: ServiceAccount
{{ include "garboard.hookMetadata" (append $hook -1) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "garboard.hookMetadata" (append $hook -1) }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get]
    resourceNames:
      {{- range list "ca" "keys" "store" "store-client" "store-admin" "peer" "apiserver" "kubeconfig" }}
      - {{ $name }}-{{ . }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "garboard.hookMetadata" (append $hook 0) }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-secrets}
subjects: [{kind: ServiceAccount, name: {{ $name }}-secrets, namespace: {{ quote .Release.Namespace }}}]
---
apiVersion: batch/v1
kind: Job
{{ include "garboard.hookMetadata" (append $hook 1) }}
{{ include "garboard.hookJob" (list . (print $name "-secrets") (concat (list "garboard" "create-secrets" (print "--release=" $name)) $missing)) }}
{{- end }}
