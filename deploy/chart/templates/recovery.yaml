{{- $name := include "garboard.name" . }}
{{- $own := .Values.secrets }}
{{- $api := include "garboard.hasApiserverSecret" . }}
{{- $kinds := print (include "garboard.secrets" .) ($api | empty | ternary "" " apiserver") | splitList " " }}
{{- if ne (toString $own.create) "false" }}
  {{- if not $own.store }}{{ $kinds = concat $kinds (list "ca" "store-client" "store-admin") }}{{ end }}
  {{- if and $api (not $own.apiserver) }}{{ $kinds = concat $kinds (list "ca" "kubeconfig") }}{{ end }}
  {{- if or (and (has "peer" $kinds) (not $own.peer)) (and $api (not $own.serviceAccount)) }}{{ $kinds = append $kinds "ca" }}{{ end }}
{{- end }}
{{- $secrets := list (print $name "-recovery") ($own.serviceAccount | default "") }}
{{- range $kinds }}
  {{- $secrets = append $secrets (include "garboard.secretName" (list $ .)) }}
{{- end }}
{{- range .Values.extraVolumes }}
  {{- $secrets = append $secrets (dig "secret" "secretName" "" .) }}
  {{- range dig "projected" "sources" list . }}{{ $secrets = append $secrets (dig "secret" "name" "" .) }}{{ end }}
{{- end }}
{{- range .Values.extraEnv }}{{ $secrets = append $secrets (dig "valueFrom" "secretKeyRef" "name" "" .) }}{{ end }}
{{- range .Values.imagePullSecrets }}{{ $secrets = append $secrets .name }}{{ end -}}
# Lists the Secrets that a recovery needs. It has the values too, since Helm's own record is lost with the namespace.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-recovery
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "garboard.labels" . }}
  annotations: {secrets: {{ compact $secrets | uniq | join " " | quote }}}
data:
  {{- /* Omit the one-time settings: a recovery should restore the newest state. */}}
  values.yaml: {{ omit .Values "global" "restore" "continueFrom" "forceRollout" | toYaml | b64enc }}
