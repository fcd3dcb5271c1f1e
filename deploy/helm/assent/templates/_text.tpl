{{/* A value in the syntax that TOML and YAML share. The schema excludes the control characters
whose escapes differ. Helm deletes the literal text "<no value>" from its output. */}}
{{- define "assent.value" -}}
{{- if kindIs "string" . -}}
  {{ quote . | replace "<no value>" "\\u003cno value>" }}
{{- else if kindIs "slice" . -}}
  [{{ range $i, $item := . }}{{ if $i }}, {{ end }}{{ include "assent.value" $item }}{{ end }}]
{{- else -}}
  {{ toJson . }}
{{- end -}}
{{- end }}

{{- define "assent.tomlKey" -}}
{{ if regexMatch "^[A-Za-z0-9_-]+$" . }}{{ . }}{{ else }}{{ include "assent.value" . }}{{ end }}
{{- end }}

{{/* Helm's toToml would write the integers of a values file as floats. */}}
{{- define "assent.tomlPairs" -}}
{{- range $key, $value := . }}
{{ include "assent.tomlKey" $key }} = {{ include "assent.value" $value }}
{{- end }}
{{- end }}
