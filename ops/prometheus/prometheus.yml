# Example configuration of a Prometheus server. The alert rules expect the job name `precinto`.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: precinto
    # From another machine or through a proxy, add the token of `precinto user token add ACCOUNT NAME --monitoring`,
    # which reads no records:
    #   authorization: {credentials_file: /etc/prometheus/precinto-monitoring.token}
    # For a node with [tls], or behind the shipped nginx file, add:
    #   scheme: https
    #   tls_config: {ca_file: /etc/prometheus/ca.pem, server_name: ledger.customs.example}
    static_configs:
      - targets: ["127.0.0.1:8701"]
      # Each additional channel is a target of its own:
      # - targets: ["127.0.0.1:8701"]
      #   labels: {__metrics_path__: /channels/NAME/metrics, instance: "127.0.0.1:8701/NAME"}
