{{- if eq .Values.engine "etcd" -}}
# A template for `kubectl create job --from`; it is suspended, and its date does not exist. A Job or
# a hook could run again after etcd has lost its data, and would then create an empty group.
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "assent.metadata" (list "assentd-bootstrap" "") | nindent 2 }}
spec:
  suspend: true
  schedule: "0 0 31 2 *"
  jobTemplate:
    spec:
      {{- include "assent.job" (list . "assentd-bootstrap" "assentd") | nindent 6 }}
              args: [--bootstrap]
              {{- include "assent.coordinatorInputs" . | nindent 14 }}
          {{- include "assent.coordinatorVolumes" . | nindent 10 }}
{{- end }}
