# Example configuration of a Prometheus server on the node's machine. The alert rules expect the job name `precinto`.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: precinto
    # For a node with [tls], add:
    #   scheme: https
    #   tls_config: {ca_file: /etc/prometheus/ca.pem, server_name: ledger.customs.example}
    # From another machine, also add the token of an account with the role auditor:
    #   authorization: {credentials_file: /etc/prometheus/precinto-auditor.token}
    static_configs:
      - targets: ["127.0.0.1:8701"]
      # Each additional channel is a target of its own:
      # - targets: ["127.0.0.1:8701"]
      #   labels: {__metrics_path__: /channels/NAME/metrics, instance: "127.0.0.1:8701/NAME"}
