# An example Prometheus configuration: prometheus --config.file=config/monitoring/prometheus.yml
global:
  scrape_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # Use one job per cluster, because the dashboard and the alert rules aggregate by job.
  - job_name: castellan
    static_configs:
      # The console's listener exports the broker and the ZooKeeper server of its process. List
      # every node. Without the console, list each broker's -Dcastellan.metrics.port and each
      # ZooKeeper server's metricsProvider.httpPort instead.
      - targets:
          - 127.0.0.1:8048
