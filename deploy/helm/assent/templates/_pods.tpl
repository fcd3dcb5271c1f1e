{{/* The defaults are here and not in values.yaml, which `helm upgrade --reuse-values` ignores. */}}

{{/* Arguments: a workload's values, and its name. Empty for the namespace's default account. */}}
{{- define "assent.accountName" -}}
{{- $account := (first . | default dict).serviceAccount | default dict }}
{{- $account.name | default (ternary (last .) "" (not (empty $account.create))) }}
{{- end }}

{{/* Arguments: the root context, the workload's values and name, and the scheduling fields. */}}
{{- define "assent.pod" -}}
{{- $values := index . 1 | default dict }}
{{- /* Mounted Secrets belong to fsGroup: a world-readable key is rejected. */}}
{{- $restricted := dict "runAsNonRoot" true "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532 "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- with include "assent.accountName" (slice . 1 3) -}}
serviceAccountName: {{ quote . }}
{{ end -}}
automountServiceAccountToken: {{ ($values.serviceAccount).automountToken | default false }}
# A Service named assent-... would inject ASSENT_... variables, which the servers reject.
enableServiceLinks: false
securityContext:
  {{- include "assent.overlay" (list $restricted (first .).Values.podSecurityContext $values.podSecurityContext) | fromJson | toYaml | nindent 2 }}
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

{{/* The same for a pod that is no server. Arguments: the root context, and its values and name. */}}
{{- define "assent.toolPod" -}}
{{- /* An anti-affinity for coordinators could leave no node for this pod. */}}
{{- $inherited := omit ((first .).Values.coordinator.scheduling | default dict) "affinity" }}
{{- include "assent.pod" (append . ((index . 1).scheduling | default $inherited)) }}
{{- end }}

{{/* Arguments: the root context, and the workload's values. The result is JSON. */}}
{{- define "assent.securityContext" -}}
{{- $restricted := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- include "assent.overlay" (list $restricted (first .).Values.securityContext (last . | default dict).securityContext) }}
{{- end }}

{{/* Arguments: the root context, and the workload's values. */}}
{{- define "assent.container" -}}
{{- $root := first . -}}
image: "{{ $root.Values.image.repository }}:{{ coalesce (last . | default dict).imageTag $root.Values.image.tag $root.Chart.AppVersion }}"
securityContext:
  {{- include "assent.securityContext" . | fromJson | toYaml | nindent 2 }}
{{- end }}

{{/* Continues a list with the user's containers, which inherit the security context.
Arguments: the root context, the workload's values, and the containers. */}}
{{- define "assent.extraContainers" -}}
{{- $inherited := include "assent.securityContext" (slice . 0 2) | fromJson }}
{{- range last . }}
  {{- $context := include "assent.overlay" (list $inherited .securityContext) | fromJson }}
  {{- include "assent.items" (list (set (deepCopy .) "securityContext" $context)) }}
{{- end }}
{{- end }}

{{/* For a pod without init containers of its own. Arguments: the root context, and its values. */}}
{{- define "assent.initContainers" -}}
{{- with (last .).extraInitContainers }}
initContainers:
{{- include "assent.extraContainers" (append $ .) }}
{{- end }}
{{- end }}

{{/* The start of a Job's spec, through its container. Arguments: the root context, the Job's
label, the container's name, and the values and name of the workload whose settings it uses. */}}
{{- define "assent.job" -}}
{{- $root := first . }}
{{- $values := index . 3 -}}
backoffLimit: 10
# Keep the logs for a day.
ttlSecondsAfterFinished: 86400
template:
  metadata:
    {{- include "assent.podMetadata" (list $root (index . 1) $root.Values.tools "") | nindent 4 }}
  spec:
    # With OnFailure, Kubernetes would delete the only pod, and its log, at backoffLimit.
    restartPolicy: Never
    {{- include "assent.toolPod" (list $root $values (last .)) | nindent 4 }}
    {{- include "assent.initContainers" (list $root $values) | indent 4 }}
    containers:
      - name: {{ index . 2 }}
        {{- include "assent.container" (list $root $values) | nindent 8 }}
        resources:
          requests: {cpu: 50m, memory: 64Mi}
          limits: {memory: 256Mi}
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

{{/* The names of the variables in a workload's values, as JSON. */}}
{{- define "assent.variables" -}}
{{- $names := keys (.secretEnv | default dict) }}
{{- range .extraEnv }}{{ $names = append $names .name }}{{ end }}
{{- toJson $names }}
{{- end }}

{{/* The next three continue a list, from a workload's values. */}}
{{- define "assent.userEnv" -}}
{{- range $name, $source := .secretEnv }}
  - name: {{ quote $name }}
    valueFrom:
      secretKeyRef: {name: {{ quote $source.name }}, key: {{ quote $source.key }}}
{{- end }}
{{- include "assent.items" .extraEnv }}
{{- end }}

{{- define "assent.userMounts" -}}
{{- range $i, $name := .secretMounts }}
  - {name: secret-{{ $i }}, mountPath: /etc/assent/secrets/{{ $name }}, readOnly: true}
{{- end }}
{{- include "assent.items" .extraVolumeMounts }}
{{- end }}

{{- define "assent.userVolumes" -}}
{{- range $i, $name := .secretMounts }}
  {{ include "assent.secretVolume" (list (print "secret-" $i) $name) }}
{{- end }}
{{- include "assent.items" .extraVolumes }}
{{- end }}

{{/* Argument: the `storage` values. */}}
{{- define "assent.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- if hasKey . "className" }}
storageClassName: {{ quote .className }}
{{- end }}
resources:
  requests:
    storage: {{ .size | default "1Gi" }}
{{- end }}

{{/* Arguments: the volume, and its `storage` values. It is immutable, so it has no common labels. */}}
{{- define "assent.claim" -}}
volumeClaimTemplates:
  - metadata:
      name: {{ first . }}
    spec:
      {{- include "assent.claimSpec" (last . | default dict) | nindent 6 }}
{{- end }}

{{/* The environment and mounts of each container that runs assentd. It ends with the mounts. */}}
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
  {{- include "assent.userEnv" .Values.coordinator }}
volumeMounts:
  - {name: tls, mountPath: /etc/assent/tls, readOnly: true}
  {{- if eq .Values.engine "raft" }}
  - {name: raft, mountPath: /etc/assent/raft, readOnly: true}
  - {name: data, mountPath: /var/lib/assent}
  {{- else }}
  - {name: etcd, mountPath: /etc/assent/etcd, readOnly: true}
  {{- end }}
  {{- include "assent.userMounts" .Values.coordinator }}
{{- end }}

{{- define "assent.coordinatorVolumes" -}}
volumes:
  {{ include "assent.secretVolume" (list "tls" "assentd-tls") }}
  {{- if eq .Values.engine "raft" }}
  - {name: raft, configMap: {name: assentd-raft, defaultMode: 0555}}
  {{- else }}
  {{ include "assent.secretVolume" (list "etcd" "assentd-etcd") }}
  {{- end }}
  {{- include "assent.userVolumes" .Values.coordinator }}
{{- end }}

{{- define "assent.backupVolume" -}}
- {name: backups, persistentVolumeClaim: {claimName: {{ .Values.backup.existingClaim | default "assentd-backup" | quote }}}}
{{- end }}

{{/* The next two continue a list. Only a container that claims the permit gets a token. */}}
{{- define "assent.permitMount" -}}
{{- if .Values.cluster.autoBootstrap }}
  - {name: permit, mountPath: /etc/assent/permit, readOnly: true}
{{- end }}
{{- end }}

{{- define "assent.permitVolume" -}}
{{- if .Values.cluster.autoBootstrap }}
  - name: permit
    projected:
      defaultMode: 0550
      sources:
        - configMap: {name: assentd-bootstrap}
        - configMap: {name: kube-root-ca.crt}
        - serviceAccountToken: {path: token}
{{- end }}
{{- end }}

{{/* Argument: the workload's values. */}}
{{- define "assent.adminEnv" -}}
env:
  - {name: ASSENT_ENDPOINT, value: "assentd:7400"}
  - {name: ASSENT_TLS_SERVER_NAME, value: assentd}
  - {name: ASSENT_TLS_CA_FILE, value: /etc/assent/admin/ca.crt}
  - {name: ASSENT_TLS_CERT_FILE, value: /etc/assent/admin/tls.crt}
  - {name: ASSENT_TLS_KEY_FILE, value: /etc/assent/admin/tls.key}
  {{- include "assent.userEnv" . }}
{{- end }}
