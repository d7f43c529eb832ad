{{- $deployment := include "covenant.deployment" (list $ "webhook") | fromYaml -}}
{{- $pod := $deployment.spec.template.spec -}}
{{- $container := first $pod.containers -}}
{{- if eq .Values.certificates.variant "self-managed" -}}
  {{- /* The certificate comes through the API instead of a volume. */ -}}
  {{- $args := list (printf "--tls-secret=%s/covenant-webhook-tls" .Release.Namespace) -}}
  {{- range $container.args -}}
    {{- if not (regexMatch "^--tls-(cert|key)-file=" .) }}{{ $args = append $args . }}{{ end -}}
  {{- end -}}
  {{- $_ := set $container "args" $args -}}
  {{- $_ = set $container "volumeMounts" list -}}
  {{- $_ = set $pod "volumes" list -}}
{{- else if get (.Values.webhook.flags | default dict) "tls-secret" -}}
  {{- fail "remove the flag tls-secret: this certificates.variant mounts the certificate as files" -}}
{{- end -}}
{{- include "covenant.checkFlags" (list $ "webhook" $container.args) -}}
{{- if .Values.webhook.hostNetwork -}}
  {{- $patch := (include "covenant.read" (list $ "host-network/deployment.yaml") | fromYaml).spec -}}
  {{- $_ := set $deployment.spec "strategy" $patch.strategy -}}
  {{- $_ = merge $pod $patch.template.spec -}}
{{- end -}}
{{- include "covenant.write" (list $ $deployment) -}}

{{- $except := list "deployment.yaml" "network-policy.yaml" "validating-webhook-configuration.yaml" -}}
{{- if not .Values.podDisruptionBudget.enabled }}{{ $except = append $except "pod-disruption-budget.yaml" }}{{ end -}}
{{- include "covenant.folder" (dict "root" $ "folder" "webhook" "except" $except) -}}
