{{- $deployment := include "covenant.deployment" (list $ "controller") | fromYaml -}}
{{- $pod := $deployment.spec.template.spec -}}
{{- $container := first $pod.containers -}}
{{- if eq .Values.certificates.variant "self-managed" -}}
  {{- $_ := set $container "args" (prepend ($container.args | default list) "--certificates=self-managed") -}}
{{- end -}}
{{- $flags := .Values.controller.flags | default dict -}}
{{- if .Values.openbao.enabled -}}
  {{- $patch := (include "covenant.read" (list $ "openbao/controller.yaml") | fromYaml).spec.template.spec -}}
  {{- $added := first $patch.containers -}}
  {{- range $added.env -}}
    {{- if eq .name "COVENANT_OPENBAO_ADDRESS" }}{{ $_ := set . "value" $.Values.openbao.address }}{{ end -}}
  {{- end -}}
  {{- $_ := set $container "env" (concat $added.env $container.env) -}}
  {{- $_ = set $container "volumeMounts" $added.volumeMounts -}}
  {{- $_ = set $pod "volumes" $patch.volumes -}}
{{- else if and (has (get $flags "credential-store") (list "openbao" "vault")) (not (get $flags "openbao-address")) -}}
  {{- fail "the flag credential-store needs a server: set openbao.enabled, openbao.address and openbao.ca" -}}
{{- end -}}
{{- include "covenant.checkFlags" (list $ "controller" $container.args) -}}
{{- include "covenant.write" (list $ $deployment) -}}
