# Identical coordinators: one leader and any number of standbys. All durable state is in etcd, so the pods
# need no persistent volume, stable name or start order.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: assentd
  labels:
    app.kubernetes.io/name: assentd
    app.kubernetes.io/part-of: assent
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
      maxSurge: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: assentd
  template:
    metadata:
      labels:
        app.kubernetes.io/name: assentd
        app.kubernetes.io/part-of: assent
    spec:
      automountServiceAccountToken: false
      # A Service named assent-... would inject ASSENT_... variables, which assentd rejects.
      enableServiceLinks: false
      # preStop and SIGTERM each drain for at most transfer_drain_ms, the latter only if this pod has
      # regained leadership. A standby exits within a second.
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: assentd
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        # Mounted secrets belong to this group: assentd rejects a world-readable key.
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: assentd
          image: assent
          command: [assentd]
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            # The address advertised to clients and agents. All pods share one certificate, so clients
            # verify the name `assentd` instead of the address.
            - name: ASSENT_ADDRESS
              value: $(POD_IP):7400
          envFrom:
            - configMapRef:
                name: assentd
          ports:
            - name: grpc
              containerPort: 7400
            - name: pages
              containerPort: 7402
          # The kubelet's HTTP probes have no client certificate, so curl presents the pod's. A pod is
          # ready when it is the leader or knows the leader.
          readinessProbe:
            exec:
              command: [curl, --silent, --show-error, --fail, --max-time, "3",
                        --cacert, /etc/assent/tls/ca.crt, --cert, /etc/assent/tls/tls.crt,
                        --key, /etc/assent/tls/tls.key, "https://127.0.0.1:7402/healthz"]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 2
          # Any response counts as alive. --fail is omitted so that a pod without a leader, as during an
          # etcd outage, is not restarted.
          livenessProbe:
            exec:
              command: [curl, --silent, --show-error, --output, /dev/null, --max-time, "3",
                        --cacert, /etc/assent/tls/ca.crt, --cert, /etc/assent/tls/tls.crt,
                        --key, /etc/assent/tls/tls.key, "https://127.0.0.1:7402/healthz"]
            initialDelaySeconds: 5
            periodSeconds: 10
            timeoutSeconds: 4
            failureThreshold: 3
          lifecycle:
            preStop:
              # Transfers leadership while this pod can still redirect clients to the new leader. It is a
              # no-op on a standby. SIGTERM alone also transfers leadership.
              exec:
                command: [assentctl, --endpoint, "127.0.0.1:7400", member, transfer, --if-leading,
                          --drain-ms, "5000"]
          resources:
            requests:
              cpu: 250m
              memory: 256Mi
            # No CPU limit: a throttled leader can fail to renew its lease.
            limits:
              memory: 1Gi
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
---
# A node drain evicts one coordinator at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: assentd
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: assentd
