# The access policy (docs/reference/policy.md), and the Job that applies it. Make every change here:
# each run of the Job replaces the cluster's policy, including its revocations.
apiVersion: v1
kind: ConfigMap
metadata:
  name: assentd-policy
data:
  policy.toml: |
    mode = "enforce"

    # All coordinator pods share this certificate.
    [node.assentd]

    [agent.orders-1]
    resources = ["orders_pg"]

    [service.shop]
    write = ["orders_pg"]

    [monitor.prometheus]

    [operator.ops]

    # The certificate of the Job below.
    [admin.deploy]
---
# Retries until the coordinators have a leader. To run it again, delete it and apply the manifests.
apiVersion: batch/v1
kind: Job
metadata:
  name: assentd-policy
  labels:
    app.kubernetes.io/name: assentd-policy
    app.kubernetes.io/part-of: assent
spec:
  backoffLimit: 10
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        app.kubernetes.io/name: assentd-policy
        app.kubernetes.io/part-of: assent
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: assentctl
          image: assent
          command: [assentctl]
          args: [policy, apply, /etc/assent/policy/policy.toml, --reason, job/assentd-policy]
          env:
            - name: ASSENT_ENDPOINT
              value: assentd:7400
            - name: ASSENT_TLS_SERVER_NAME
              value: assentd
            - name: ASSENT_TLS_CA_FILE
              value: /etc/assent/admin/ca.crt
            - name: ASSENT_TLS_CERT_FILE
              value: /etc/assent/admin/tls.crt
            - name: ASSENT_TLS_KEY_FILE
              value: /etc/assent/admin/tls.key
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: policy
              mountPath: /etc/assent/policy
              readOnly: true
            - name: admin
              mountPath: /etc/assent/admin
              readOnly: true
      volumes:
        - name: policy
          configMap:
            name: assentd-policy
        - name: admin
          secret:
            secretName: assentd-admin
            defaultMode: 0440
