# Prometheus for a deployment outside Kubernetes. The control planes listen on loopback unless `control-bind` says
# otherwise; the ports are those of `make up`.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - ../helm/holdfast/files/rules/alerts.yaml
  - ../helm/holdfast/files/rules/recordings.yaml

alerting:
  alertmanagers:
    - static_configs:
        - targets: ["127.0.0.1:9093"]

scrape_configs:
  # One job of servers is one deployment: rules and dashboards count the primaries of each job. Where `control-token` is set
  # and `control-anonymous-reads` is not, a job brings the token; with `control-tls yes` it speaks HTTPS:
  #
  #   authorization: {credentials_file: /etc/prometheus/holdfast-token}
  #   scheme: https
  #   tls_config: {ca_file: /etc/prometheus/holdfast-ca.crt, server_name: a.name.in.the.certificate}
  - job_name: holdfast
    static_configs:
      - targets: ["127.0.0.1:9379", "127.0.0.1:9380", "127.0.0.1:9381"]
  - job_name: holdfast-sentinel
    static_configs:
      - targets: ["127.0.0.1:29379", "127.0.0.1:29380", "127.0.0.1:29381"]
  - job_name: holdfast-proxy
    static_configs:
      - targets: ["127.0.0.1:19379"]
