{{/*
(list COMPONENT VALUES CONTAINER): moves the container's ports, and the program's listeners with them. A port comes from the
flag that names its address, or else from the values. Everything else reads the ports from the container.
*/}}
{{- define "covenant.movePorts" -}}
{{- $component := first . -}}
{{- $values := index . 1 -}}
{{- $container := last . -}}
{{- $variables := list -}}
{{- $taken := list -}}
{{- /* The probes inherit the address of `listen`. A webhook that listens on the wrong IP family is then never Ready. */ -}}
{{- $host := "" -}}
{{- range $port := $container.ports -}}
  {{- $flag := get (dict "https" "listen" "health" "metrics-listen") $port.name -}}
  {{- $key := get (dict "https" "port" "health" "metricsPort") $port.name -}}
  {{- $default := int $port.containerPort -}}
  {{- $number := get $values $key | default $default | int -}}
  {{- $argument := "" -}}
  {{- range $container.args }}{{ if hasPrefix (print "--" $flag "=") . }}{{ $argument = . }}{{ end }}{{ end -}}

  {{- if $argument -}}
    {{- $address := trimPrefix (print "--" $flag "=") $argument -}}
    {{- $given := regexFind "[0-9]+$" $address | atoi -}}
    {{- if and (eq $host "0.0.0.0") (not (hasPrefix "0.0.0.0:" $address)) -}}
      {{- fail "the webhook's flag listen is for IPv4 only, and metrics-listen is not, so it could be Ready and unreachable; write listen as :PORT" -}}
    {{- end -}}
    {{- $host = trimSuffix (print ":" $given) $address -}}
    {{- if or (not (has $host (list "" "0.0.0.0" "[::]"))) (lt $given 1) (gt $given 65535) -}}
      {{- fail (printf "the %s's flag %s must be :PORT, 0.0.0.0:PORT or [::]:PORT; the Pod could not be reached at %q" $component $flag $address) -}}
    {{- end -}}
    {{- if not (has $number (list $default $given)) -}}
      {{- fail (printf "%s.%s and the flag %s name different ports; remove the flag" $component $key $flag) -}}
    {{- end -}}
    {{- $number = $given -}}
  {{- else if or $host (ne $number $default) -}}
    {{- $name := print "COVENANT_" ($flag | replace "-" "_" | upper) -}}
    {{- $variables = append $variables (dict "name" $name "value" (print $host ":" $number)) -}}
  {{- end -}}

  {{- if has $number $taken -}}
    {{- fail (printf "webhook.port and webhook.metricsPort, or their flags, are both %d; choose two ports" $number) -}}
  {{- end -}}
  {{- if and $values.hostNetwork (or (lt $number 1024) (has $number (list 10248 10250))) -}}
    {{- fail (printf "with webhook.hostNetwork, port %d belongs to root or to the kubelet; choose another webhook.%s" $number $key) -}}
  {{- end -}}
  {{- $taken = append $taken $number -}}
  {{- $_ := set $port "containerPort" $number -}}
{{- end -}}
{{- $_ := set $container "env" (concat $variables $container.env) -}}
{{- end -}}
