{{/*
The templates define no objects of their own. They read the files that kustomize installs, and change what the values ask for.
Helm reads nothing outside the chart, so these files are bundled in base.generated.yaml.
*/}}

{{/* (list $ PATH): a file below manifests/, moved to the release's namespace. */}}
{{- define "covenant.read" -}}
{{- $root := first . -}}
{{- $files := $root.Files.Get "base.generated.yaml" | fromYaml -}}
{{- get $files (last .) | required (print (last .) " is not in base.generated.yaml") | replace "covenant-system" $root.Release.Namespace -}}
{{- end -}}

{{/* (list $ OBJECT): an object as a YAML document, with the common labels. */}}
{{- define "covenant.write" -}}
{{- $labels := merge (dict "app.kubernetes.io/name" "covenant") (first .).Values.commonLabels }}
---
{{ merge (last .) (dict "metadata" (dict "labels" $labels)) | toYaml }}
{{ end -}}

{{/* (dict "root" $ "folder" NAME "except" FILES "metadata" MORE): the files that a folder's kustomization lists. */}}
{{- define "covenant.folder" -}}
{{- $kustomization := include "covenant.read" (list .root (print .folder "/kustomization.yaml")) | fromYaml -}}
{{- range $file := $kustomization.resources -}}
  {{- if and (hasSuffix ".yaml" $file) (not (has $file ($.except | default list))) -}}
    {{- range include "covenant.read" (list $.root (print $.folder "/" $file)) | splitList "\n---\n" -}}
      {{- include "covenant.write" (list $.root (merge (fromYaml .) (dict "metadata" ($.metadata | default dict | deepCopy)))) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* (list $ COMPONENT): a Deployment with the values that both components have. */}}
{{- define "covenant.deployment" -}}
{{- $root := first . -}}
{{- $values := get $root.Values (last .) -}}
{{- $deployment := include "covenant.read" (list $root (print (last .) "/deployment.yaml")) | fromYaml -}}
{{- $_ := set $deployment.spec "replicas" $values.replicas -}}

{{- $pod := $deployment.spec.template -}}
{{- $_ = merge $pod.metadata.labels $values.podLabels $root.Values.commonLabels -}}
{{- with $values.podAnnotations }}{{ $_ = set $pod.metadata "annotations" . }}{{ end -}}
{{- with $root.Values.imagePullSecrets }}{{ $_ = set $pod.spec "imagePullSecrets" . }}{{ end -}}
{{- range $field := list "nodeSelector" "tolerations" "affinity" "priorityClassName" -}}
  {{- with get $values $field }}{{ $_ = set $pod.spec $field . }}{{ end -}}
{{- end -}}
{{- range $field, $value := $values.podSecurityContext -}}
  {{- if not (kindIs "invalid" $value) }}{{ $_ = mergeOverwrite $pod.spec.securityContext (dict $field $value) }}{{ end -}}
{{- end -}}

{{- $container := first $pod.spec.containers -}}
{{- $_ = set $container "image" (include "covenant.image" $root) -}}
{{- with $root.Values.image.pullPolicy }}{{ $_ = set $container "imagePullPolicy" . }}{{ end -}}
{{- $_ = set $container "resources" $values.resources -}}
{{- range $flag, $value := mergeOverwrite (dict) $root.Values.flags $values.flags -}}
  {{- range kindIs "slice" $value | ternary $value (list $value) -}}
    {{- /* toString would write a large number as 1.6e+07. */ -}}
    {{- $argument := print "--" $flag "=" (kindIs "string" . | ternary . (toJson .)) -}}
    {{- $_ = set $container "args" (append ($container.args | default list) $argument) -}}
  {{- end -}}
{{- end -}}
{{- include "covenant.movePorts" (list (last .) $values $container) -}}
{{- toYaml $deployment -}}
{{- end -}}
