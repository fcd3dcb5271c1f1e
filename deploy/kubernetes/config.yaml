# assentd options as environment variables; `assentd --sample-config` lists them. An unknown name is a
# startup error. To apply changes: kubectl rollout restart deployment/assentd.
apiVersion: v1
kind: ConfigMap
metadata:
  name: assentd
data:
  # Set these three values. The fixed UUID makes the bootstrap Job idempotent.
  ASSENT_CLUSTER: shop
  ASSENT_CLUSTER_UUID: change me to what uuidgen prints
  ASSENT_ETCD_ENDPOINTS: etcd-0.etcd.etcd.svc:2379,etcd-1.etcd.etcd.svc:2379,etcd-2.etcd.etcd.svc:2379

  ASSENT_ENGINE: etcd
  # Failover delay if the leader's node is lost. A pod that stops normally transfers leadership.
  ASSENT_ETCD_LEASE_MS: "5000"
  ASSENT_ETCD_TLS_CA_FILE: /etc/assent/etcd/ca.crt
  ASSENT_ETCD_TLS_CERT_FILE: /etc/assent/etcd/tls.crt
  ASSENT_ETCD_TLS_KEY_FILE: /etc/assent/etcd/tls.key

  # IPv6-only clusters: use [::]:7400 and [::]:7402, and put POD_IP in brackets in assentd.yaml.
  ASSENT_LISTEN: 0.0.0.0:7400
  ASSENT_HTTP_LISTEN: 0.0.0.0:7402
  ASSENT_TLS_CA_FILE: /etc/assent/tls/ca.crt
  ASSENT_TLS_CERT_FILE: /etc/assent/tls/tls.crt
  ASSENT_TLS_KEY_FILE: /etc/assent/tls/tls.key
  # The shared certificate lists no pod addresses.
  ASSENT_COORDINATOR_TLS_NAME: assentd
  # How long a stopping leader waits for live transactions; the rest abort. Keep
  # terminationGracePeriodSeconds above twice this value.
  ASSENT_TRANSFER_DRAIN_MS: "5000"
