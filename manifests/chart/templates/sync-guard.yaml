{{- if .Values.syncGuard.enabled -}}
  {{- include "covenant.folder" (dict "root" $ "folder" "sync-guard") -}}
{{- end -}}
