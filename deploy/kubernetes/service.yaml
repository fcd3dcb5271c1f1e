# The endpoint for clients, agents and assentctl. It routes to any pod; a standby redirects the caller to
# the leader's pod address.
apiVersion: v1
kind: Service
metadata:
  name: assentd
  labels:
    app.kubernetes.io/name: assentd
    app.kubernetes.io/part-of: assent
spec:
  selector:
    app.kubernetes.io/name: assentd
  ports:
    - name: grpc
      port: 7400
      targetPort: grpc
      # Assent terminates TLS itself. With `grpc`, a service mesh would expect plaintext.
      appProtocol: tls
