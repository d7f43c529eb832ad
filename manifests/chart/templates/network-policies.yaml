{{- if .Values.networkPolicy.enabled -}}
  {{- range list "webhook" "controller" -}}
    {{- $policy := include "covenant.read" (list $ (print . "/network-policy.yaml")) | fromYaml -}}
    {{- $_ := set $policy.spec "egress" (concat $policy.spec.egress (get $.Values .).extraEgress) -}}
    {{- /* There is one ingress rule for each port of the container, in the same order. */ -}}
    {{- $pod := (include "covenant.deployment" (list $ .) | fromYaml).spec.template.spec -}}
    {{- range $index, $port := (first $pod.containers).ports -}}
      {{- $_ = set (first (index $policy.spec.ingress $index).ports) "port" $port.containerPort -}}
    {{- end -}}
    {{- $prometheus := first (last $policy.spec.ingress).from -}}
    {{- $_ = set $prometheus.namespaceSelector.matchLabels "kubernetes.io/metadata.name" $.Values.monitoring.namespace -}}
    {{- include "covenant.write" (list $ $policy) -}}
  {{- end -}}
{{- end -}}
