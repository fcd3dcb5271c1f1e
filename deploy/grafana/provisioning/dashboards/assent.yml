# For /etc/grafana/provisioning/dashboards: loads the dashboards in `path`.
apiVersion: 1
providers:
  - name: Assent
    folder: Assent
    type: file
    options: {path: /var/lib/grafana/dashboards/assent}
