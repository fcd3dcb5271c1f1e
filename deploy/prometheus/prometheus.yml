# Scrape configuration for a Prometheus on the same host as Assent: http_listen defaults to loopback.
# If certificates are configured, the endpoints use HTTPS. In that case add to each job:
#   scheme: https
#   tls_config: {ca_file: ..., cert_file: ..., key_file: ...}
# With an access policy, that certificate needs the role monitor.
#
# List every node and agent, even while it is down: the alerts detect missing ones from this list.
# Keep the job names, and give all targets of a cluster the same `cluster` label. Alerts and
# dashboards depend on both.
global:
  scrape_interval: 15s

rule_files:
  - assent-alerts.yml

scrape_configs:
  - job_name: assentd
    static_configs:
      - targets: ["127.0.0.1:7402"]
        labels: {cluster: main}
  - job_name: assent-agent
    static_configs:
      - targets: ["127.0.0.1:7412"]
        labels: {cluster: main}
