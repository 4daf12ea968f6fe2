apiVersion: v1
kind: ConfigMap
metadata: {name: rules, namespace: pleiad-monitoring-store}
data:
  pleiad.yaml: |
    groups:
    - name: clusters
      rules:
      - alert: QuorumLost
        expr: max without (instance) (pleiad_cluster_quorum_members_up) <= max without (instance) (pleiad_cluster_quorum_members) / 2
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Cluster {{ $labels.cluster }} has lost its quorum. Bring its nodes back, or restore a backup.
      - alert: QuorumMemberDown
        expr: max without (instance) (pleiad_cluster_quorum_members_up) < max without (instance) (pleiad_cluster_quorum_members)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A member of the quorum of cluster {{ $labels.cluster }} is silent. See `pleiad cluster show`.
      - alert: CertificateNotRenewed
        expr: time() - max without (instance) (pleiad_cluster_certificate_renewal_timestamp_seconds) > 3600
        labels: {severity: critical}
        annotations:
          summary: A certificate of cluster {{ $labels.cluster }} is overdue for renewal. Check whether Pleiad is paused.
      - alert: ClusterCAExpires
        expr: max without (instance) (pleiad_cluster_ca_expiry_timestamp_seconds) - time() < 90 * 86400
        labels: {severity: warning}
        annotations:
          summary: A CA of cluster {{ $labels.cluster }} expires within 90 days. Move its workloads to a new cluster.
      - alert: ClusterUnhealthy
        expr: max without (instance) (pleiad_cluster_condition{condition=~".+Ready|NodesReplaced|BackedUp|ChangesSaved|RestoreTested"}) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The condition {{ $labels.condition }} of cluster {{ $labels.cluster }} is not true. See `pleiad cluster show`.
      - alert: AddOnUnavailable
        expr: max without (instance) (pleiad_cluster_add_on_available) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The add-on {{ $labels.add_on }} of cluster {{ $labels.cluster }} does not work. See `pleiad cluster add-on list`.
      - alert: ObjectDrifted
        expr: max without (instance) (pleiad_object_drifted{reason!="Applying"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.kind }} {{ $labels.object }} differs from the files of the set {{ $labels.set }}. See `pleiad diff`.
      - alert: ApplyUnfinished
        expr: max without (instance) (pleiad_object_drifted{reason="Applying"}) == 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: The set {{ $labels.set }} has not finished with the {{ $labels.kind }} {{ $labels.object }}. Apply its files again.
    - name: kubernetes
      rules:
      - alert: NodeDiskFull
        expr: max by (cluster, node) (container_fs_usage_bytes{id="/", device=~"/dev/.+", device!="/dev/shm"} / container_fs_limit_bytes) > 0.9
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: A disk of node {{ $labels.node }} in cluster {{ $labels.cluster }} is more than 90% full.
      - alert: VolumeFull
        expr: max by (cluster, namespace, persistentvolumeclaim) (1 - kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes) > 0.9
        labels: {severity: critical}
        annotations:
          summary: The volume {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} in cluster {{ $labels.cluster }} is more than 90% full. Grow its claim.
      - alert: EtcdFull
        expr: max by (cluster) (apiserver_storage_size_bytes) > 0.8 * 2^31
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The etcd of cluster {{ $labels.cluster }} uses more than 80% of its 2 GiB. Delete objects.
      - alert: KubeletCertificateExpires
        expr: kubelet_certificate_manager_client_ttl_seconds < 7 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The kubelet of node {{ $labels.node }} in cluster {{ $labels.cluster }} has not renewed its certificate.
      - alert: TargetDown
        expr: up == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The job {{ $labels.job }} gets no metrics from {{ $labels.instance }}.
      - alert: ClusterSilent
        expr: max by (cluster) (pleiad_cluster_add_on_available{add_on="monitoring"}) unless on (cluster) up{job="kubelet"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Cluster {{ $labels.cluster }} sends no metrics. Check that it can reach the store.
