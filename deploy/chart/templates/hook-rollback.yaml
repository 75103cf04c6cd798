{{- if and (include "garboard.selfManaged" .) (or .Values.restore .Values.continueFrom) }}
{{- /* A rollback applies a stored revision without rendering it, so only a hook of that revision can refuse it. */}}
{{- $now := dict "name" (print (include "garboard.name" .) "-cluster") "key" "events.yaml" "optional" true }}
{{- $env := list (dict "name" "NOW" "valueFrom" (dict "configMapKeyRef" $now)) }}
{{- $command := list "sh" "-c" (.Files.Get "files/refuse-recovery") "refuse-recovery" (include "garboard.recoveryId" .) }}
{{- $job := dict "root" . "name" "no-restore" "events" "pre-rollback" "weight" 1 "command" $command "env" $env }}
{{- /* With plain kubectl, it must not be among the hooks that are applied before the ConfigMap. */}}
{{- include "garboard.hookJob" $job | replace "component: hook" "component: rollback" }}
{{- end }}
