{{- if .Values.usePolicy.enabled -}}
  {{- include "covenant.folder" (dict "root" $ "folder" "use-policy") -}}
{{- end -}}
