{{- if .Values.injection.enabled -}}
  {{- include "covenant.folder" (dict "root" $ "folder" "injection") -}}
{{- end -}}
