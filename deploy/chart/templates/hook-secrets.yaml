{{- /* Creates and renews the Secrets of the default names. Its Role cannot delete any, nor change the keys or the CAs. */}}
{{- $name := include "garboard.name" . }}
{{- $members := include "garboard.memberHosts" (list . (include "garboard.maxReplicas" .)) }}
{{- $service := print "127.0.0.1," (include "garboard.host" .) }}
{{- $cluster := printf "%s,%s-client.%s,%s" $service $name (include "garboard.domain" .) $members }}
{{- $flags := dict "keys" "--keys" "peer" (print "--peer=127.0.0.1," $members) "apiserver" (print "--apiserver=" (include "garboard.apiserverHosts" .)) }}
{{- $_ := set $flags "store" (print "--store=" (eq .Values.mode "cluster" | ternary $cluster $service)) }}
{{- $api := include "garboard.hasApiserverSecret" . | eq "true" }}
{{- $tokens := and $api (not .Values.secrets.serviceAccount) | ternary (include "garboard.secretName" (list . "apiserver")) "" }}
{{- $wanted := list }}
{{- range print (include "garboard.secrets" .) ($api | ternary " apiserver" "") | splitList " " }}
  {{- if and (hasKey $flags .) (not (get $.Values.secrets .)) }}
    {{- $wanted = append $wanted (get $flags .) }}
  {{- end }}
{{- end }}
{{- /* Backups outlast this namespace, so a key that they need must not exist only here. */}}
{{- $needed := list }}
{{- range .Values.backup | empty | ternary list (list "kek" "backup.key") }}
  {{- if regexMatch (print "(?m)/etc/garboard/keys/" . "$") (include "garboard.config" $) }}{{ $needed = append $needed . }}{{ end }}
{{- end }}
{{- if and (or $wanted $tokens) (ne (toString .Values.secrets.create) "false") }}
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
    verbs: [get, patch]
    resourceNames:
      {{- range list "store" "store-client" "store-admin" "peer" "apiserver" "kubeconfig" }}
      - {{ $name }}-{{ . }}
      {{- end }}
  - {apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: {{ list (print $name "-ca") (print $name "-keys") $tokens | compact | toJson }}}
  # The hook checks for existing data before it generates keys.
  - {apiGroups: [""], resources: [configmaps], verbs: [get], resourceNames: [{{ quote $name }}]}
  - {apiGroups: [apps], resources: [deployments], verbs: [get], resourceNames: [{{ quote $name }}]}
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [get]
    resourceNames:
      {{- range include "garboard.maxReplicas" . | int | until }}
      - {{ $name }}-{{ . }}
      - data-{{ $name }}-{{ . }}
      - garboard-data-{{ $name }}-{{ . }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "garboard.hookMetadata" (append $hook 0) }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-secrets}
subjects: [{kind: ServiceAccount, name: {{ $name }}-secrets, namespace: {{ quote .Release.Namespace }}}]
---
{{ include "garboard.hookJob" (dict "root" . "name" "secrets" "events" "pre-install,pre-upgrade" "weight" 1 "account" (print $name "-secrets")
  "command" (concat (list "garboard" "create-secrets" (print "--release=" $name)) $wanted)
  "env" (list (dict "name" "RENEWAL" "value" (include "garboard.renewal" .)) (dict "name" "APISERVER_SECRET" "value" $tokens)
    (dict "name" "GENERATED_KEYS" "value" "kek") (dict "name" "OWN_KEYS" "value" (join "," $needed)))) }}
{{- end }}
