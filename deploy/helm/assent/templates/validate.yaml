{{- /* The checks that values.schema.json cannot express, or cannot explain. Renders nothing. */}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,15}$" .Values.cluster.name) }}
  {{- fail (printf "cluster.name is %q: use a lowercase letter, then up to 15 of a-z, 0-9 and '-'" .Values.cluster.name) }}
{{- end }}
{{- if not (regexMatch "^[A-Za-z0-9-]+$" .Values.cluster.uuid) }}
  {{- fail (printf "cluster.uuid is %q: use the output of uuidgen, or the UUID of the existing cluster" .Values.cluster.uuid) }}
{{- end }}
{{- if eq (empty .Values.etcd.endpoints) (eq .Values.engine "etcd") }}
  {{- fail "set both engine: etcd and etcd.endpoints, or neither" }}
{{- end }}
{{- range .Values.etcd.endpoints }}
  {{- if not (regexMatch "^[^/, ]+:[0-9]+$" .) }}
    {{- fail (printf "etcd.endpoints has %q: use one HOST:PORT per item, without https://" .) }}
  {{- end }}
{{- end }}

{{- $servers := dict "coordinator" .Values.coordinator }}
{{- $ids := dict }}
{{- range $name, $agent := .Values.agents }}
  {{- $_ := set $servers (print "agents." $name) $agent }}
  {{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" $name) }}
    {{- fail (printf "agents has the name %q: use a lowercase letter, then up to 39 of a-z, 0-9 and '-'" $name) }}
  {{- end }}
  {{- $id := $agent.id | default (print $name "-1") }}
  {{- if hasKey $ids $id }}
    {{- fail (printf "agents.%s and agents.%s have the same id %q" (get $ids $id) $name $id) }}
  {{- end }}
  {{- $_ := set $ids $id $name }}
  {{- $remote := ne ($agent.namespace | default $.Release.Namespace) $.Release.Namespace }}
  {{- if and $remote $.Values.certManager.enabled (eq (($.Values.certManager.issuerRef).kind | default "Issuer") "Issuer") }}
    {{- fail (printf "agents.%s is in another namespace, so certManager.issuerRef must name a ClusterIssuer" $name) }}
  {{- end }}
  {{- range pick $agent.options "resource" "destination" "service" }}
    {{- range . }}
      {{- range $key, $variable := pick . "url_env" "password_env" "secret_env" }}
        {{- if not (hasKey ($agent.secretEnv | default dict) $variable) }}
          {{- fail (printf "agents.%s.secretEnv lacks %q, which %s names" $name $variable $key) }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- range $path, $server := $servers }}
  {{- $keys := keys $server.options }}
  {{- range $variable, $_ := $server.secretEnv }}
    {{- if hasPrefix "ASSENT_" $variable }}{{ $keys = trimPrefix "ASSENT_" $variable | lower | append $keys }}{{ end }}
  {{- end }}
  {{- range $keys }}
    {{- if has . (list "bootstrap" "join" "restore" "repin") }}
      {{- fail (printf "%s sets %s, which would apply at every start: use the command in docs/operations/kubernetes.md" $path .) }}
    {{- end }}
    {{- if regexMatch "^(config|cluster(_uuid)?|engine|(node|agent)_id|data_dir|members|coordinators|coordinator_tls_name|(peer_)?address|(peer_|http_|api_)?listen|(etcd_)?tls_.*|etcd_endpoints)$" . }}
      {{- fail (printf "%s sets %s, which the chart manages: remove it, and see values.yaml" $path .) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- with (lookup "v1" "ConfigMap" .Release.Namespace "assentd").data }}
  {{- $installed := . }}
  {{- $new := include "assent.environment" $ | fromYaml }}
  {{- range list "ASSENT_CLUSTER" "ASSENT_CLUSTER_UUID" "ASSENT_ENGINE" "ASSENT_ETCD_PREFIX" }}
    {{- if ne (get $installed .) (get $new .) }}
      {{- fail (printf "these values describe another cluster: %s would change from %q to %q. If that is intended, delete the ConfigMap assentd first" . (get $installed .) (get $new .)) }}
    {{- end }}
  {{- end }}
{{- end }}
