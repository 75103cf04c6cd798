{{- /* The text of NOTES.txt, also for a parent chart. The date in the file name keeps a failed run from overwriting the last copy. */}}
{{- define "garboard.notes" }}
{{- $name := include "garboard.name" . }}
{{- $get := print "kubectl -n " .Release.Namespace " get secret" -}}
Save the keys, CAs and values now, and keep the file secret and outside this cluster. Without it, backups cannot be restored:

  (umask 077; names=$({{ $get }} {{ $name }}-recovery -o 'jsonpath={.metadata.annotations.secrets}') &&
    echo "$names" | xargs {{ $get }} -o json >{{ $name }}-$(date +%Y%m%d-%H%M%S).json)
{{- end }}
