{{- if .Values.adminPod -}}
# A place to run assentctl as an administrator: redirects name pod addresses, which a port forward
# cannot follow.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "assent.metadata" (list "assentctl" "") | nindent 2 }}
spec:
  replicas: 1
  serviceName: assentctl
  selector:
    matchLabels:
      app.kubernetes.io/name: assentctl
  template:
    metadata:
      {{- include "assent.labels" "assentctl" | nindent 6 }}
    spec:
      {{- include "assent.pod" (list . (omit (.Values.coordinator.scheduling | default dict) "affinity")) | nindent 6 }}
      terminationGracePeriodSeconds: 1
      containers:
        - name: assentctl
          command: [sleep, infinity]
          {{- include "assent.container" . | nindent 10 }}
          {{- include "assent.adminEnv" . | nindent 10 }}
          resources:
            requests: {cpu: 10m, memory: 16Mi}
            limits: {memory: 1Gi}
          volumeMounts:
            - {name: admin, mountPath: /etc/assent/admin, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        {{ include "assent.secretVolume" (list "admin" "assentd-admin") }}
        - {name: tmp, emptyDir: {}}
{{- end }}
