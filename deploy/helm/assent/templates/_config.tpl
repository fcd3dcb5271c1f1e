{{- define "assent.anyAddress" }}{{ ternary "[::]" "0.0.0.0" .Values.ipv6 }}{{ end }}

{{/* The host names of the Raft pods, separated by spaces. */}}
{{- define "assent.raftHosts" -}}
{{- range $i := until (int .Values.coordinator.replicas) -}}
{{ if $i }} {{ end }}assentd-{{ $i }}.assentd-pods.{{ $.Release.Namespace }}.svc
{{- end }}
{{- end }}

{{/* The data of the ConfigMap assentd. */}}
{{- define "assent.environment" -}}
{{- $any := include "assent.anyAddress" . -}}
ASSENT_CLUSTER: {{ quote .Values.cluster.name }}
ASSENT_CLUSTER_UUID: {{ quote .Values.cluster.uuid }}
ASSENT_ENGINE: {{ .Values.engine }}
{{- if eq .Values.engine "raft" }}
ASSENT_PEER_LISTEN: "{{ $any }}:7401"
{{- else }}
ASSENT_ETCD_ENDPOINTS: {{ join "," .Values.etcd.endpoints | quote }}
ASSENT_ETCD_TLS_CA_FILE: /etc/assent/etcd/ca.crt
{{- if .Values.etcd.clientCertificate }}
ASSENT_ETCD_TLS_CERT_FILE: /etc/assent/etcd/tls.crt
ASSENT_ETCD_TLS_KEY_FILE: /etc/assent/etcd/tls.key
{{- end }}
{{- end }}
ASSENT_LISTEN: "{{ $any }}:7400"
ASSENT_HTTP_LISTEN: "{{ $any }}:7402"
{{- if .Values.httpApi }}
ASSENT_API_LISTEN: "{{ $any }}:7403"
{{- end }}
ASSENT_TLS_CA_FILE: /etc/assent/tls/ca.crt
ASSENT_TLS_CERT_FILE: /etc/assent/tls/tls.crt
ASSENT_TLS_KEY_FILE: /etc/assent/tls/tls.key
# The shared certificate lists no pod addresses.
ASSENT_COORDINATOR_TLS_NAME: assentd
{{- range $key, $value := .Values.coordinator.options }}
{{- if kindIs "slice" $value }}{{ $value = join "," $value }}{{ end }}
{{- if not (kindIs "string" $value) }}{{ $value = toJson $value }}{{ end }}
ASSENT_{{ upper $key }}: {{ include "assent.value" $value }}
{{- end }}
{{- end }}

{{/* Arguments: the root context, and the name of an entry of `agents`. */}}
{{- define "assent.agentToml" -}}
{{- $root := first . }}
{{- $name := last . }}
{{- $agent := get $root.Values.agents $name }}
{{- $any := include "assent.anyAddress" $root }}
{{- $hosts := printf "assentd.%s.svc" $root.Release.Namespace }}
{{- if eq $root.Values.engine "raft" }}{{ $hosts = include "assent.raftHosts" $root }}{{ end }}
{{- $address := printf "%s-agent.%s.svc:7410" $name ($agent.namespace | default $root.Release.Namespace) -}}
agent_id = {{ $agent.id | default (print $name "-1") | quote }}
data_dir = "/var/lib/assent/agent"
coordinators = [{{ range $i, $host := splitList " " $hosts }}{{ if $i }}, {{ end }}"{{ $host }}:7400"{{ end }}]
# All coordinator pods share a certificate with this name.
tls_server_name = "assentd"
listen = "{{ $any }}:7410"
# The certificate must include this host name.
advertise = {{ include "assent.value" ($agent.options.advertise | default $address) }}
http_listen = "{{ $any }}:7412"
{{- if $root.Values.httpApi }}
api_listen = "{{ $any }}:7413"
{{- end }}
tls_ca_file = "/etc/assent/tls/ca.crt"
tls_cert_file = "/etc/assent/tls/tls.crt"
tls_key_file = "/etc/assent/tls/tls.key"
{{- include "assent.tomlPairs" (omit $agent.options "advertise" "resource" "destination" "service") }}
{{- range $table, $rows := pick $agent.options "resource" "destination" "service" }}
{{- range $rows }}

[[{{ $table }}]]
{{- include "assent.tomlPairs" . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "assent.policyToml" -}}
{{- $agents := dict }}
{{- range $name, $agent := .Values.agents }}
  {{- $names := list }}
  {{- range concat $agent.options.resource ($agent.options.service | default list) }}
    {{- $names = append $names .name }}
  {{- end }}
  {{- $_ := set $agents ($agent.id | default (print $name "-1")) (dict "resources" $names) }}
{{- end }}
{{- $own := dict "node" (dict "assentd" dict) "admin" (dict "deploy" dict) "monitor" (dict "prometheus" dict) "agent" $agents -}}
mode = {{ quote .Values.policy.mode }}
{{- range $role, $callers := mergeOverwrite $own (omit .Values.policy "mode" "revoked") }}
{{- range $name, $grants := $callers }}

[{{ $role }}.{{ include "assent.tomlKey" $name }}]
{{- include "assent.tomlPairs" $grants }}
{{- end }}
{{- end }}
{{- with .Values.policy.revoked }}

[revoked]
{{- include "assent.tomlPairs" . }}
{{- end }}
{{- end }}
