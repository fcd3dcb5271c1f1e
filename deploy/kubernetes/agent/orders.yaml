# Example agent for the `orders` database; change the names and database settings. It is a StatefulSet
# because each agent_id needs one replica and a persistent journal (docs/operations/cluster.md).
# Grant the agent its resources in ../policy.yaml first.
apiVersion: v1
kind: ConfigMap
metadata:
  name: orders-agent
data:
  agent.toml: |
    agent_id = "orders-1"
    data_dir = "/var/lib/assent/agent"
    coordinators = ["assentd.assent.svc:7400"]
    # All coordinator pods share a certificate with this name.
    tls_server_name = "assentd"
    listen = "0.0.0.0:7410"
    # For clients in this namespace. The certificate must include the host name.
    advertise = "orders-agent:7410"
    http_listen = "0.0.0.0:7412"
    tls_ca_file = "/etc/assent/tls/ca.crt"
    tls_cert_file = "/etc/assent/tls/tls.crt"
    tls_key_file = "/etc/assent/tls/tls.key"

    [[resource]]
    name = "orders_pg"
    kind = "postgresql"
    host = "orders-db"
    port = 5432
    database = "orders"
    user = "assent"
    password_env = "DATABASE_PASSWORD"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders-agent
  labels:
    app.kubernetes.io/name: orders-agent
    app.kubernetes.io/part-of: assent
spec:
  replicas: 1
  serviceName: orders-agent
  selector:
    matchLabels:
      app.kubernetes.io/name: orders-agent
  template:
    metadata:
      labels:
        app.kubernetes.io/name: orders-agent
        app.kubernetes.io/part-of: assent
    spec:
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
        - name: assent-agent
          image: assent:0.1.0
          command: [assent-agent, --config, /etc/assent/agent/agent.toml]
          # A mounted secret would be group-readable, which password_file rejects.
          env:
            - name: DATABASE_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: orders-agent-database
                  key: password
          ports:
            - name: grpc
              containerPort: 7410
            - name: pages
              containerPort: 7412
          # Ready when the database is reachable and the agent is registered with the leader.
          readinessProbe:
            exec:
              command: [curl, --silent, --show-error, --fail, --max-time, "3",
                        --cacert, /etc/assent/tls/ca.crt, --cert, /etc/assent/tls/tls.crt,
                        --key, /etc/assent/tls/tls.key, "https://127.0.0.1:7412/healthz"]
            periodSeconds: 5
            timeoutSeconds: 4
          resources:
            requests:
              cpu: 250m
              memory: 128Mi
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: config
              mountPath: /etc/assent/agent
              readOnly: true
            - name: tls
              mountPath: /etc/assent/tls
              readOnly: true
            - name: journal
              mountPath: /var/lib/assent
      volumes:
        - name: config
          configMap:
            name: orders-agent
        - name: tls
          secret:
            secretName: orders-agent-tls
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: journal
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
---
apiVersion: v1
kind: Service
metadata:
  name: orders-agent
spec:
  selector:
    app.kubernetes.io/name: orders-agent
  ports:
    - name: grpc
      port: 7410
      targetPort: grpc
      # Assent terminates TLS itself. With `grpc`, a service mesh would expect plaintext.
      appProtocol: tls
