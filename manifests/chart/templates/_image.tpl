{{/*
$: the image's reference. Fails if no container runtime could parse it. The whole reference is checked and not each value, because
some tools split it differently, such as a digest in the tag.
*/}}
{{- define "covenant.image" -}}
{{- $image := .Values.image -}}
{{- $tagged := print $image.repository ":" ($image.tag | default .Chart.AppVersion) -}}
{{- $reference := list $tagged $image.digest | compact | join "@" -}}

{{- $label := "[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?" -}}
{{- $registry := printf "(%s([.]%s)*|\\[[a-fA-F0-9:]+\\])(:[0-9]+)?" $label $label -}}
{{- $part := "[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*" -}}
{{- $name := printf "(%s/)?%s(/%s)*" $registry $part $part -}}
{{- $tag := "\\w[\\w.-]{0,127}" -}}
{{- $digest := "sha(256|384|512):[a-f0-9]{64,}" -}}

{{- if not (regexMatch (printf "^%s(:%s)?(@%s)?$" $name $tag $digest) $reference) -}}
  {{- $errors := list -}}
  {{- if not (regexMatch (printf "^%s$" $name) $image.repository) -}}
    {{- $errors = append $errors "image.repository must be a registry and a lower-case path without a scheme, such as registry.example.com:5000/covenant; put a tag in image.tag, and a digest in image.digest" -}}
  {{- end -}}
  {{- if not (regexMatch (printf "^(%s)?$" $tag) ($image.tag | default "")) -}}
    {{- $errors = append $errors "image.tag must be at most 128 letters, digits, '_', '.' and '-', and not begin with '.' or '-'; put a digest in image.digest" -}}
  {{- end -}}
  {{- fail (print "the image could never be pulled: " (join ". " $errors)) -}}
{{- end -}}
{{- $reference -}}
{{- end -}}
