# Scrapes a cluster with a process for each node, such as that of the Procfile:
#   prometheus --config.file=examples/prometheus/nodes.yml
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
      # The console.listeners of each node. List dedicated controllers, too.
      - targets: ['127.0.0.1:9404']
        labels: { kubernetes_pod_name: samsa-kafka-1 }
      - targets: ['127.0.0.1:9405']
        labels: { kubernetes_pod_name: samsa-kafka-2 }
      - targets: ['127.0.0.1:9406']
        labels: { kubernetes_pod_name: samsa-kafka-3 }
    # Strimzi's dashboards select by these labels, and by kubernetes_pod_name.
    relabel_configs:
      - { target_label: namespace, replacement: samsa }
      - { target_label: strimzi_io_cluster, replacement: samsa }
      - { target_label: strimzi_io_name, replacement: samsa-kafka }
      - { target_label: container, replacement: kafka }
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
