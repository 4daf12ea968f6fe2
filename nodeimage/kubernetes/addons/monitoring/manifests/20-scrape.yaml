apiVersion: v1
kind: ConfigMap
metadata: {name: scrape, namespace: pleiad-monitoring}
data:
  # Kubernetes exports tens of thousands of series. The jobs keep those that people use.
  scrape.yaml: |
    global:
      scrape_interval: "%{INTERVAL}"
      scrape_timeout: "%{INTERVAL}" # busy nodes answer slowly, and matter most
    scrape_configs:
    - job_name: kubelet
      scheme: https
      bearer_token_file: &token /var/run/secrets/kubernetes.io/serviceaccount/token
      tls_config: &tls {ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}
      kubernetes_sd_configs: [{role: node}]
      relabel_configs: &node
      - {source_labels: [__meta_kubernetes_node_name], target_label: node}
      metric_relabel_configs:
      - action: keep_metrics
        regex: [kubelet_volume_stats_.+, kubelet_running_.+, kubelet_certificate_manager_client_ttl_seconds, kubelet_evictions]
    - job_name: containers
      scheme: https
      metrics_path: /metrics/cadvisor
      bearer_token_file: *token
      tls_config: *tls
      kubernetes_sd_configs: [{role: node}]
      relabel_configs: *node
      metric_relabel_configs:
      - action: keep_metrics
        regex:
        - container_cpu_(usage_seconds|cfs_periods|cfs_throttled_periods)_total
        - container_(memory_working_set_bytes|oom_events_total|start_time_seconds)
        - container_network_(receive|transmit)_bytes_total
        - container_fs_(usage|limit)_bytes
        - machine_(cpu_cores|memory_bytes)
    - job_name: apiserver
      scheme: https
      bearer_token_file: *token
      tls_config: *tls
      kubernetes_sd_configs:
      - role: node
        selectors: [{role: node, label: node-role.kubernetes.io/control-plane}]
      relabel_configs:
      - {source_labels: [__meta_kubernetes_node_name], target_label: node}
      - {source_labels: [__meta_kubernetes_node_address_InternalIP], target_label: __address__, replacement: "$1:6443"}
      metric_relabel_configs:
      - action: keep_metrics
        regex: [apiserver_request_total, apiserver_request_duration_seconds_(sum|count), apiserver_storage_size_bytes]
    - job_name: pods
      sample_limit: 50000
      kubernetes_sd_configs: [{role: pod}]
      relabel_configs:
      - action: keep
        source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape, __meta_kubernetes_pod_phase]
        regex: true;Running
      - {source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path], regex: (.+), target_label: __metrics_path__}
      - source_labels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_prometheus_io_port]
        regex: (.+);(\d+)
        target_label: __address__
        replacement: $1:$2
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
