# For /etc/grafana/provisioning/datasources. Not needed if Grafana has a Prometheus data source.
apiVersion: 1
datasources:
  - name: Prometheus
    type: prometheus
    access: proxy
    url: http://127.0.0.1:9090
    jsonData: {timeInterval: 15s}  # The scrape_interval of prometheus.yml.
