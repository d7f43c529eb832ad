{{- if .Values.warnings.enabled -}}
  {{- include "covenant.folder" (dict "root" $ "folder" "warnings") -}}
{{- end -}}
