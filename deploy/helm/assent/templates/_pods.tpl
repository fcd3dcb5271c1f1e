{{/* Names and selectors omit the release name. Selectors are immutable, and must match those of
installations from deploy/kubernetes. */}}
{{- define "assent.labels" -}}
labels:
  app.kubernetes.io/name: {{ . }}
  app.kubernetes.io/part-of: assent
{{- end }}

{{/* Arguments: the name, and the namespace if any. */}}
{{- define "assent.metadata" -}}
name: {{ first . }}
{{- with last . }}
namespace: {{ quote . }}
{{- end }}
{{ include "assent.labels" (first .) }}
{{- end }}

{{/* Arguments: the values of the coordinator or an agent, and its configuration text. */}}
{{- define "assent.annotations" -}}
annotations:
  checksum/config: {{ sha256sum (last .) | quote }}
  {{- range $key, $value := (first .).podAnnotations }}
  {{ quote $key }}: {{ include "assent.value" $value }}
  {{- end }}
{{- end }}

{{/* Arguments: the root context, and the scheduling fields. */}}
{{- define "assent.pod" -}}
automountServiceAccountToken: false
# A Service named assent-... would inject ASSENT_... variables, which the servers reject.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  # Mounted Secrets belong to this group: a world-readable key is rejected.
  fsGroup: 65532
  seccompProfile:
    type: RuntimeDefault
{{- with (first .).Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with last . }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* Argument: the root context, optionally with a `tag` that overrides image.tag. */}}
{{- define "assent.container" -}}
image: "{{ .Values.image.repository }}:{{ coalesce .tag .Values.image.tag .Chart.AppVersion }}"
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{/* The start of a Job's spec, through its container. Arguments: the root context, the Job's
label, and the program. */}}
{{- define "assent.job" -}}
{{- $root := first . -}}
backoffLimit: 10
# Keep the logs for a day.
ttlSecondsAfterFinished: 86400
template:
  metadata:
    {{- include "assent.labels" (index . 1) | nindent 4 }}
  spec:
    # With OnFailure, Kubernetes would delete the only pod, and its log, at backoffLimit.
    restartPolicy: Never
    {{- /* An anti-affinity for coordinators could leave no node for a Job. */}}
    {{- include "assent.pod" (list $root (omit ($root.Values.coordinator.scheduling | default dict) "affinity")) | nindent 4 }}
    containers:
      - name: {{ last . }}
        {{- include "assent.container" $root | nindent 8 }}
        resources:
          requests: {cpu: 50m, memory: 64Mi}
          limits: {memory: 256Mi}
        command: [{{ last . }}]
{{- end }}

{{/* Arguments: the port, and options of curl. */}}
{{- define "assent.probe" -}}
# The kubelet's HTTP probes have no client certificate, so curl presents the pod's.
exec:
  command: [curl, --silent, --show-error, {{ last . }}, --max-time, "3",
            --cacert, /etc/assent/tls/ca.crt, --cert, /etc/assent/tls/tls.crt,
            --key, /etc/assent/tls/tls.key, "https://127.0.0.1:{{ first . }}/healthz"]
timeoutSeconds: 4
{{- end }}

{{/* Arguments: the volume, and the Secret. */}}
{{- define "assent.secretVolume" -}}
- {name: {{ first . }}, secret: {secretName: {{ quote (last .) }}, defaultMode: 0440}}
{{- end }}

{{/* The next three continue a list, from the values of the coordinator or an agent. */}}
{{- define "assent.secretEnv" -}}
{{- range $name, $source := .secretEnv }}
  - name: {{ quote $name }}
    valueFrom:
      secretKeyRef: {name: {{ quote $source.name }}, key: {{ quote $source.key }}}
{{- end }}
{{- end }}

{{- define "assent.secretMounts" -}}
{{- range $i, $name := .secretMounts }}
  - {name: secret-{{ $i }}, mountPath: /etc/assent/secrets/{{ $name }}, readOnly: true}
{{- end }}
{{- end }}

{{- define "assent.secretVolumes" -}}
{{- range $i, $name := .secretMounts }}
  {{ include "assent.secretVolume" (list (print "secret-" $i) $name) }}
{{- end }}
{{- end }}

{{/* Arguments: the volume, and its `storage` values. */}}
{{- define "assent.claim" -}}
{{- $storage := last . | default dict -}}
volumeClaimTemplates:
  - metadata:
      name: {{ first . }}
    spec:
      accessModes: [ReadWriteOnce]
      {{- if hasKey $storage "className" }}
      storageClassName: {{ quote $storage.className }}
      {{- end }}
      resources:
        requests:
          storage: {{ $storage.size | default "1Gi" }}
{{- end }}

{{/* The environment and mounts of each container that runs assentd. */}}
{{- define "assent.coordinatorInputs" -}}
envFrom:
  - configMapRef:
      name: assentd
env:
  {{- if eq .Values.engine "raft" }}
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: ASSENT_ADDRESS, value: "$(POD_NAME).assentd-pods.{{ .Release.Namespace }}.svc:7400"}
  - {name: ASSENT_PEER_ADDRESS, value: "$(POD_NAME).assentd-pods.{{ .Release.Namespace }}.svc:7401"}
  {{- else }}
  - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  - {name: ASSENT_ADDRESS, value: "{{ ternary "[$(POD_IP)]" "$(POD_IP)" .Values.ipv6 }}:7400"}
  {{- end }}
  {{- include "assent.secretEnv" .Values.coordinator }}
volumeMounts:
  - {name: tls, mountPath: /etc/assent/tls, readOnly: true}
  {{- if eq .Values.engine "raft" }}
  - {name: raft, mountPath: /etc/assent/raft, readOnly: true}
  - {name: data, mountPath: /var/lib/assent}
  {{- else }}
  - {name: etcd, mountPath: /etc/assent/etcd, readOnly: true}
  {{- end }}
  {{- include "assent.secretMounts" .Values.coordinator }}
{{- end }}

{{- define "assent.coordinatorVolumes" -}}
volumes:
  {{ include "assent.secretVolume" (list "tls" "assentd-tls") }}
  {{- if eq .Values.engine "raft" }}
  - {name: raft, configMap: {name: assentd-raft, defaultMode: 0555}}
  {{- else }}
  {{ include "assent.secretVolume" (list "etcd" "assentd-etcd") }}
  {{- end }}
  {{- include "assent.secretVolumes" .Values.coordinator }}
{{- end }}

{{- define "assent.adminEnv" -}}
env:
  - {name: ASSENT_ENDPOINT, value: "assentd:7400"}
  - {name: ASSENT_TLS_SERVER_NAME, value: assentd}
  - {name: ASSENT_TLS_CA_FILE, value: /etc/assent/admin/ca.crt}
  - {name: ASSENT_TLS_CERT_FILE, value: /etc/assent/admin/tls.crt}
  - {name: ASSENT_TLS_KEY_FILE, value: /etc/assent/admin/tls.key}
{{- end }}
