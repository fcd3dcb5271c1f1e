# The values from which ./regenerate writes deploy/kubernetes. To move such an installation to Helm,
# copy this file and repeat your changes in it.
cluster:
  name: shop
  uuid: ""
engine: etcd
etcd:
  endpoints: [etcd-0.etcd.etcd.svc:2379, etcd-1.etcd.etcd.svc:2379, etcd-2.etcd.etcd.svc:2379]
adminPod: false
coordinator:
  replicas: 2
  options:
    etcd_lease_ms: 5000
agents:
  orders:
    namespace: shop
    options:
      advertise: orders-agent:7410
      resource:
        - name: orders_pg
          kind: postgresql
          host: orders-db
          port: 5432
          database: orders
          user: assent
          password_env: DATABASE_PASSWORD
    secretEnv:
      DATABASE_PASSWORD: {name: orders-agent-database, key: password}
policy:
  service:
    shop: {write: [orders_pg]}
  operator:
    ops: {}
