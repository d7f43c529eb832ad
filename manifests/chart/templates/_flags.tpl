{{/* (list $ COMPONENT ARGUMENTS): fails if the program would refuse these arguments. */}}
{{- define "covenant.checkFlags" -}}
{{- $component := index . 1 -}}
{{- $table := (first .).Files.Get "flags.yaml" | fromYaml -}}
{{- $rules := merge (get $table $component) $table.shared -}}
{{- $seen := list -}}
{{- range last . -}}
  {{- $parts := trimPrefix "--" . | splitn "=" 2 -}}
  {{- $flag := $parts._0 -}}
  {{- if not (hasKey $rules $flag) -}}
    {{- fail (printf "the %s has no flag %s; correct the name, or move it to the flags of the program that has it" $component $flag) -}}
  {{- end -}}
  {{- $rule := get $rules $flag -}}
  {{- $what := printf "the %s's flag %s" $component $flag -}}
  {{- if $rule.repeatable -}}
    {{- range splitList "," $parts._1 }}{{ include "covenant.checkValue" (list $what $rule .) }}{{ end -}}
  {{- else if has $flag $seen -}}
    {{- fail (print $what " is set twice; give it one value, or none if certificates.variant sets it") -}}
  {{- else -}}
    {{- include "covenant.checkValue" (list $what $rule $parts._1) -}}
  {{- end -}}
  {{- $seen = append $seen $flag -}}
{{- end -}}
{{- end -}}

{{/* (list WHAT RULE TEXT): fails unless TEXT meets a rule of flags.yaml. */}}
{{- define "covenant.checkValue" -}}
{{- $rule := index . 1 -}}
{{- $text := last . -}}
{{- $must := print (first .) " must be " -}}
{{- with $rule.oneOf -}}
  {{- if not (has $text .) }}{{ fail (print $must "one of " (join ", " .)) }}{{ end -}}
{{- end -}}
{{- with $rule.pattern -}}
  {{- if not (regexMatch (print "^(" . ")$") $text) }}{{ fail (print $must "a value such as " $rule.example) }}{{ end -}}
{{- end -}}
{{- with $rule.number -}}
  {{- if not (and (regexMatch "^[0-9]+$" $text) (ge (float64 $text) (first .)) (le (float64 $text) (last .))) -}}
    {{- fail (printf "%sa number from %.0f to %.0f" $must (first .) (last .)) -}}
  {{- end -}}
{{- end -}}
{{- with $rule.duration -}}
  {{- /* Templates can compare durations only by adding them to a date. */ -}}
  {{- $start := toDate "2006" "2000" -}}
  {{- $end := dateModify $text $start -}}
  {{- $isDuration := regexMatch "^(0|([0-9]*\\.?[0-9]+(ns|us|µs|ms|s|m|h))+)$" $text -}}
  {{- if or (not $isDuration) ($end.Before (dateModify (first .) $start)) ($end.After (dateModify (last .) $start)) -}}
    {{- fail (print $must "a duration from " (first .) " to " (last .)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
