# An example Prometheus configuration: prometheus --config.file=config/monitoring/prometheus.yml
global:
  scrape_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # Use one job per cluster, because the dashboard and the alert rules aggregate by job.
  - job_name: castellan
    # If Kafka needs a login, add basic_auth for a user with Describe on the cluster.
    static_configs:
      # The console's listener exports every server of its process. List every node, including
      # KRaft controllers. Without the console, list each node's -Dcastellan.metrics.port,
      # metricsProvider.httpPort (ZooKeeper) and prometheus.tcp.port (AMQP) instead.
      - targets:
          - 127.0.0.1:8048
  # For a cluster of rabbitmq-server, uncomment this job, and on every node run
  # rabbitmq-plugins enable rabbitmq_prometheus.
  # - job_name: castellan-amqp
  #   static_configs:
  #     - targets:
  #         - 127.0.0.1:15692
