# Alert rules for Pleiad's /metrics, scraped as the job "pleiad". See /manual/operate/monitoring on the server.
groups:
- name: pleiad
  rules:
  - alert: ServerDown
    expr: up{job="pleiad"} == 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: Server {{ $labels.instance }} does not answer, or the token for its metrics has expired.
  - alert: StoreUnavailable
    expr: pleiad_store_up == 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: Server {{ $labels.instance }} cannot write to the store. See `pleiad system status`, and check the quorum of etcd.
  - alert: StoreNearlyFull
    expr: max without (instance) (pleiad_store_size_bytes / (pleiad_store_quota_bytes > 0)) >= 0.7
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: The store has used 70% of its quota. See `pleiad system status`.
  - alert: StoreAlarm
    expr: max without (instance) (pleiad_store_alarm) == 1
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: etcd has raised the alarm {{ $labels.alarm }}, and refuses changes and logins. The servers' logs name the remedy.
  - alert: StoreMemberDown
    expr: pleiad_store_members_down > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Server {{ $labels.instance }} cannot reach a member of etcd. See `pleiad system status`.
  - alert: ServerDiskFull
    expr: pleiad_data_directory_free_bytes < 2 * 2^30
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: Server {{ $labels.instance }} has less than 2 GiB free. It refuses changes below 256 MB.
  - alert: CAExpires
    expr: max without (instance) (pleiad_ca_expiry_timestamp_seconds) - time() < 90 * 86400
    labels: {severity: warning}
    annotations:
      summary: The installation's CA expires within 90 days. Run `pleiad ca start-rotation`.
  - alert: RequestsFail
    expr: sum by (instance) (rate(pleiad_http_requests_total{code=~"5.."}[5m])) / sum by (instance) (rate(pleiad_http_requests_total[5m])) > 0.05
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: Server {{ $labels.instance }} fails more than 5% of its requests. See its log.
  - alert: HostDown
    expr: max without (instance) (pleiad_host_up) == 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: Host {{ $labels.host }} does not answer. See `pleiad host show`.
  - alert: DatastoreFull
    expr: 1 - max without (instance) (pleiad_datastore_free_bytes) / max without (instance) (pleiad_datastore_capacity_bytes) > 0.9
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: Datastore {{ $labels.datastore }} of host {{ $labels.host }} is more than 90% full.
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
  - alert: ClusterDown
    expr: max without (instance) (pleiad_cluster_health{status=~"DOWN|UNKNOWN"}) == 1
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: The health of cluster {{ $labels.cluster }} is {{ $labels.status }}. See `pleiad cluster check`.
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
