# Creates the group in etcd. The Job is idempotent, and retries while etcd is unreachable. The assentd
# pods exit and restart until it has succeeded.
apiVersion: batch/v1
kind: Job
metadata:
  name: assentd-bootstrap
  labels:
    app.kubernetes.io/name: assentd-bootstrap
    app.kubernetes.io/part-of: assent
spec:
  backoffLimit: 10
  # Keep the logs for a day. A Job is immutable: delete it before applying another image.
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        app.kubernetes.io/name: assentd-bootstrap
        app.kubernetes.io/part-of: assent
    spec:
      # Each attempt gets its own pod, whose log is kept. With OnFailure, Kubernetes deletes the only pod
      # when it reaches backoffLimit.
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
        - name: assentd
          image: assent
          command: [assentd]
          args: [--bootstrap]
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: ASSENT_ADDRESS
              value: $(POD_IP):7400
          envFrom:
            - configMapRef:
                name: assentd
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
            - name: tls
              mountPath: /etc/assent/tls
              readOnly: true
            - name: etcd
              mountPath: /etc/assent/etcd
              readOnly: true
      volumes:
        - name: tls
          secret:
            secretName: assentd-tls
            defaultMode: 0440
        - name: etcd
          secret:
            secretName: assentd-etcd
            defaultMode: 0440
