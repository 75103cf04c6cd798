{{- /* A value may be null, or missing after `helm upgrade --reuse-values`, so the templates have defaults too. */}}
{{- define "garboard.selfManaged" }}
{{- if and (ne .Values.mode "proxy") (ne (toString .Values.selfManaged) "false") }}true{{ end }}
{{- end }}

{{- define "garboard.replicas" }}{{ .Values.replicas | default (include "garboard.isSidecar" . | eq "true" | ternary 1 3) }}{{ end }}

{{- /* Must match the schema's maximum. Certificates name this many members, so that a resize needs no new ones. */}}
{{- define "garboard.maxReplicas" }}7{{ end }}

{{- define "garboard.domain" }}{{ .Release.Namespace }}.svc{{ with .Values.clusterDomain }}.{{ . }}{{ end }}{{ end }}

{{- define "garboard.host" }}{{ include "garboard.name" . }}.{{ include "garboard.domain" . }}{{ end }}

{{- /* The domain of a member's host name. In sidecar mode the main Service hides unready Pods, so each member has its own Service. */}}
{{- define "garboard.memberDomain" }}{{ include (include "garboard.isSidecar" . | eq "true" | ternary "garboard.domain" "garboard.host") . }}{{ end }}

{{- /* Takes (root, count). Returns the members' host names, separated by commas. */}}
{{- define "garboard.memberHosts" }}
{{- $root := first . }}
{{- range until (int (last .)) }}{{ if . }},{{ end }}{{ include "garboard.name" $root }}-{{ . }}.{{ include "garboard.memberDomain" $root }}{{ end }}
{{- end }}

{{- /* Takes (root, peer port). */}}
{{- define "garboard.initialCluster" }}
{{- $root := first . }}
{{- $port := last . }}
{{- range $n, $host := include "garboard.memberHosts" (list $root (include "garboard.replicas" $root)) | splitList "," }}
{{- if $n }},{{ end }}{{ include "garboard.name" $root }}-{{ $n }}=https://{{ $host }}:{{ $port }}
{{- end }}
{{- end }}
