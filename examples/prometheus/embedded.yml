# Scrapes the three nodes of `samsa start`, which share one port:
#   prometheus --config.file=examples/prometheus/embedded.yml
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: samsa
    # If the console demands a login:
    # basic_auth: { username: prometheus, password_file: console-password }
    static_configs:
      # The ids of the nodes. Dashboards count brokers by target, so each node is one.
      - targets: ['1', '2', '3']
        # Strimzi's dashboards select by these labels, and by kubernetes_pod_name.
        labels:
          namespace: samsa
          strimzi_io_cluster: samsa
          strimzi_io_name: samsa-kafka
          container: kafka
    relabel_configs:
      - source_labels: [__address__]
        target_label: __metrics_path__
        replacement: /nodes/$1/metrics
      - source_labels: [__address__]
        target_label: instance
        replacement: node-$1
      - source_labels: [__address__]
        target_label: kubernetes_pod_name
        replacement: samsa-kafka-$1
      # The address of the console.
      - target_label: __address__
        replacement: 127.0.0.1:9404
    # These series move from node to node with a leader. Rates and alerts need each in one piece.
    metric_relabel_configs:
      - source_labels: [__name__]
        regex: kafka_(brokers|broker_info|topic_.+|consumergroup_.+)
        target_label: instance
        replacement: samsa-kafka-exporter
      - source_labels: [__name__]
        regex: kafka_(brokers|broker_info|topic_.+|consumergroup_.+)
        target_label: kubernetes_pod_name
        replacement: samsa-kafka-exporter
