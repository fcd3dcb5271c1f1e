{{- range $key, $agent := .Values.agents }}
{{- $name := print $key "-agent" }}
{{- $config := include "assent.agentToml" (list $ $key) }}
{{- $resources := fromYaml "{requests: {cpu: 250m, memory: 128Mi}, limits: {memory: 512Mi}}" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "assent.metadata" (list $ $name $agent.namespace) | nindent 2 }}
data:
  agent.toml: |
    {{- $config | nindent 4 }}
---
# Each agent_id needs exactly one replica and a persistent journal (docs/operations/cluster.md).
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "assent.metadata" (list $ $name $agent.namespace) | nindent 2 }}
spec:
  replicas: 1
  serviceName: {{ $name }}
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ $name }}
  template:
    metadata:
      {{- include "assent.podMetadata" (list $ $name $agent $config) | nindent 6 }}
    spec:
      {{- include "assent.pod" (list $ $agent $name $agent.scheduling) | nindent 6 }}
      {{- include "assent.initContainers" (list $ $agent) | indent 6 }}
      containers:
        - name: assent-agent
          command: [assent-agent, --config, /etc/assent/agent/agent.toml]
          {{- include "assent.container" (list $ $agent) | nindent 10 }}
          {{- if or $agent.secretEnv $agent.extraEnv }}
          env:
          {{- include "assent.userEnv" $agent | indent 10 }}
          {{- end }}
          ports:
            - {name: grpc, containerPort: 7410}
            - {name: pages, containerPort: 7412}
          # Ready when the agent is registered with the leader, even if a database is down.
          readinessProbe:
            # The kubelet's HTTP probes have no client certificate. An image of 0.4.0 has only /healthz.
            exec:
              command:
                - sh
                - -c
                - >-
                  for page in readyz healthz; do curl --silent --show-error --fail --max-time 3
                  --cacert /etc/assent/tls/ca.crt --cert /etc/assent/tls/tls.crt
                  --key /etc/assent/tls/tls.key https://127.0.0.1:7412/$page && exit; done
            timeoutSeconds: 4
            periodSeconds: 5
          resources:
            {{- $agent.resources | default $resources | toYaml | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/assent/agent, readOnly: true}
            - {name: tls, mountPath: /etc/assent/tls, readOnly: true}
            - {name: journal, mountPath: /var/lib/assent}
          {{- include "assent.userMounts" $agent | indent 10 }}
      {{- include "assent.extraContainers" (list $ $agent $agent.extraContainers) | indent 6 }}
      volumes:
        - {name: config, configMap: {name: {{ $name }}}}
        {{ include "assent.secretVolume" (list "tls" (print $name "-tls")) }}
      {{- include "assent.userVolumes" $agent | indent 6 }}
  {{- include "assent.claim" (list "journal" $agent.storage) | nindent 2 }}
---
{{ include "assent.service" (list $ $name $agent.namespace 7410) }}
{{- if $.Values.monitoring.serviceMonitor }}
---
{{ include "assent.headlessService" (list $ $name $agent.namespace (dict "pages" 7412)) }}
{{- end }}
{{- end }}
