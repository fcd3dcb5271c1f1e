{{/* Arguments: the root context, the workload, its namespace if any, and its gRPC port. */}}
{{- define "assent.service" -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "assent.metadata" (slice . 0 3) | nindent 2 }}
spec:
  selector:
    app.kubernetes.io/name: {{ index . 1 }}
  # Assent terminates TLS itself. With appProtocol grpc, a service mesh would expect plaintext.
  ports:
    - {name: grpc, port: {{ last . }}, targetPort: grpc, appProtocol: tls}
    {{- if (first .).Values.httpApi }}
    - {name: api, port: {{ add (last .) 3 }}, appProtocol: tls}
    {{- end }}
{{- end }}

{{/* Arguments: the root context, the workload, its namespace if any, and a dictionary of ports. */}}
{{- define "assent.headlessService" -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "assent.metadata" (list (first .) (print (index . 1) "-pods") (index . 2)) | nindent 2 }}
spec:
  clusterIP: None
  # Elections and alerts need the pods that are not ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: {{ index . 1 }}
  ports:
    {{- range $name, $port := last . }}
    - {name: {{ $name }}, port: {{ $port }}, appProtocol: tls}
    {{- end }}
{{- end }}
