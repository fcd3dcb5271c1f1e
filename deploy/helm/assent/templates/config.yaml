# assentd options as environment variables; `assentd --sample-config` lists them. An unknown name is a
# startup error. On IPv6, the listen addresses need [::], and POD_IP in ASSENT_ADDRESS needs brackets.
apiVersion: v1
kind: ConfigMap
metadata:
  name: assentd
data:
  {{- include "assent.environment" . | nindent 2 }}
{{- if eq .Values.engine "raft" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: assentd-raft
data:
  members.toml: |
    members = [
      {{- range $i, $host := include "assent.raftHosts" . | splitList " " }}
      "{{ add1 $i }}={{ $host }}:7401,{{ $host }}:7400",
      {{- end }}
    ]
  node: |
    {{- .Files.Get "files/node" | nindent 4 }}
{{- end }}
