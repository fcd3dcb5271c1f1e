# The access policy (docs/reference/policy.md). Each run of the Job replaces the cluster's policy,
# including its revocations. The Job's certificate is admin.deploy.
apiVersion: v1
kind: ConfigMap
metadata:
  name: assentd-policy
data:
  policy.toml: |
    {{- include "assent.policyToml" . | nindent 4 }}
---
# Retries until the coordinators have a leader.
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* A Job is immutable, so each change needs a new name. `helm template` has no revisions. */}}
  name: assentd-policy-{{ list .Values .Chart.Version .Release.Revision | toJson | sha256sum | trunc 8 }}
  {{- include "assent.labels" "assentd-policy" | nindent 2 }}
spec:
  {{- include "assent.job" (list . "assentd-policy" "assentctl") | nindent 2 }}
          args: [policy, apply, /etc/assent/policy/policy.toml, --reason, job/assentd-policy{{ if .Values.forcePolicy }}, --force{{ end }}]
          {{- include "assent.adminEnv" . | nindent 10 }}
          volumeMounts:
            - {name: policy, mountPath: /etc/assent/policy, readOnly: true}
            - {name: admin, mountPath: /etc/assent/admin, readOnly: true}
      volumes:
        - {name: policy, configMap: {name: assentd-policy}}
        {{ include "assent.secretVolume" (list "admin" "assentd-admin") }}
