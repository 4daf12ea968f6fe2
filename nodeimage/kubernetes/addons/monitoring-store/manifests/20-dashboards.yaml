apiVersion: v1
kind: ConfigMap
metadata: {name: dashboards, namespace: pleiad-monitoring-store}
data:
  1-clusters.json: |
    {"title": "Clusters", "rows": [
      {"title": "Health", "panels": [
        {"title": "Firing alerts", "width": 6, "alias": ["{{alertname}} {{cluster}}"],
         "expr": ["count by (alertname, cluster) (ALERTS{alertstate=\"firing\"}) or on () vector(0)"]},
        {"title": "Nodes that report", "width": 6, "alias": ["{{cluster}}"],
         "expr": ["max by (cluster) (pleiad_cluster_nodes_up)"]},
        {"title": "Pods", "width": 6, "alias": ["{{cluster}}"],
         "expr": ["sum by (cluster) (kubelet_running_pods)"]},
        {"title": "Size of etcd", "unit": "MiB", "width": 6, "alias": ["{{cluster}}"],
         "expr": ["max by (cluster) (apiserver_storage_size_bytes) / 2^20"]}
      ]},
      {"title": "API servers", "panels": [
        {"title": "Requests", "unit": "/s", "width": 6, "alias": ["{{cluster}} {{code}}"],
         "expr": ["sum by (cluster, code) (rate(apiserver_request_total[5m]))"]},
        {"title": "Mean time to answer", "unit": "ms", "width": 6, "alias": ["{{cluster}}"],
         "expr": ["1000 * sum by (cluster) (rate(apiserver_request_duration_seconds_sum{verb!~\"WATCH|CONNECT\"}[5m])) / sum by (cluster) (rate(apiserver_request_duration_seconds_count{verb!~\"WATCH|CONNECT\"}[5m]))"]}
      ]}
    ]}
  2-nodes.json: |
    {"title": "Nodes", "rows": [
      {"title": "Resources", "panels": [
        {"title": "CPU", "unit": "cores", "width": 6, "alias": ["{{node}}"],
         "expr": ["sum by (cluster, node) (rate(container_cpu_usage_seconds_total{id=\"/\"}[5m]))"]},
        {"title": "Memory", "unit": "%", "width": 6, "alias": ["{{node}}"],
         "expr": ["100 * max by (cluster, node) (container_memory_working_set_bytes{id=\"/\"}) / max by (cluster, node) (machine_memory_bytes)"]},
        {"title": "Fullest disk", "unit": "%", "width": 6, "alias": ["{{node}}"],
         "expr": ["100 * max by (cluster, node) (container_fs_usage_bytes{id=\"/\", device=~\"/dev/.+\", device!=\"/dev/shm\"} / container_fs_limit_bytes)"]},
        {"title": "Pods", "width": 6, "alias": ["{{node}}"],
         "expr": ["max by (cluster, node) (kubelet_running_pods)"]}
      ]}
    ]}
  3-workloads.json: |
    {"title": "Workloads", "rows": [
      {"title": "The ten largest pods", "panels": [
        {"title": "CPU", "unit": "cores", "width": 6, "alias": ["{{cluster}} {{namespace}}/{{pod}}"],
         "expr": ["topk_avg(10, sum by (cluster, namespace, pod) (rate(container_cpu_usage_seconds_total{container!=\"\"}[5m])))"]},
        {"title": "Memory", "unit": "MiB", "width": 6, "alias": ["{{cluster}} {{namespace}}/{{pod}}"],
         "expr": ["topk_avg(10, sum by (cluster, namespace, pod) (container_memory_working_set_bytes{container!=\"\"})) / 2^20"]},
        {"title": "Received", "unit": "KiB/s", "width": 6, "alias": ["{{cluster}} {{namespace}}/{{pod}}"],
         "expr": ["topk_avg(10, sum by (cluster, namespace, pod) (rate(container_network_receive_bytes_total{pod!=\"\", interface=\"eth0\"}[5m]))) / 1024"]},
        {"title": "Sent", "unit": "KiB/s", "width": 6, "alias": ["{{cluster}} {{namespace}}/{{pod}}"],
         "expr": ["topk_avg(10, sum by (cluster, namespace, pod) (rate(container_network_transmit_bytes_total{pod!=\"\", interface=\"eth0\"}[5m]))) / 1024"]}
      ]},
      {"title": "Trouble", "panels": [
        {"title": "Containers started in the last 10 minutes", "width": 6, "alias": ["{{cluster}} {{namespace}}"],
         "expr": ["sum by (cluster, namespace) (last_over_time(container_start_time_seconds{container!=\"\"}[10m]) > bool time() - 600)"]},
        {"title": "Volumes", "unit": "%", "width": 6, "alias": ["{{cluster}} {{namespace}}/{{persistentvolumeclaim}}"],
         "expr": ["100 * max by (cluster, namespace, persistentvolumeclaim) (1 - kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes)"]}
      ]}
    ]}
