{{- if .Values.openbao.enabled -}}
  {{- $address := required "openbao.enabled needs openbao.address" .Values.openbao.address -}}
  {{- $ca := required "openbao.enabled needs the server's authority: --set-file openbao.ca=ca.crt" .Values.openbao.ca -}}
  {{- $rule := get (.Files.Get "flags.yaml" | fromYaml).controller "openbao-address" -}}
  {{- include "covenant.checkValue" (list "openbao.address" $rule $address) -}}
  {{- if not (contains "-----BEGIN CERTIFICATE-----" $ca) -}}
    {{- fail "openbao.ca must be a certificate in PEM: --set-file openbao.ca=ca.crt" -}}
  {{- end -}}
  {{- $metadata := dict "name" "covenant-openbao" "namespace" .Release.Namespace -}}
  {{- $data := dict "address" $address "ca.crt" $ca -}}
  {{- include "covenant.write" (list $ (dict "apiVersion" "v1" "kind" "ConfigMap" "metadata" $metadata "data" $data)) -}}

  {{- $store := include "covenant.read" (list $ "openbao/store.yaml") | fromYaml -}}
  {{- $vault := $store.spec.provider.vault -}}
  {{- $_ := set $vault "server" $address -}}
  {{- with get .Values.controller.flags "openbao-auth-mount" }}{{ $_ = set $vault.auth.kubernetes "mountPath" . }}{{ end -}}
  {{- include "covenant.write" (list $ $store) -}}

  {{- $except := list "store.yaml" -}}
  {{- if not .Values.networkPolicy.enabled }}{{ $except = append $except "network-policy.yaml" }}{{ end -}}
  {{- include "covenant.folder" (dict "root" $ "folder" "openbao" "except" $except) -}}
{{- end -}}
