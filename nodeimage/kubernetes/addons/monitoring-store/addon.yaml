version: v1.151.0
description: Metrics, logs, dashboards and alerts for all clusters of the project
requires: [monitoring, storage, load-balancer]
token: true
addresses: 1
certificates:
- name: gateway
values:
- name: retentionDays
  type: integer
  default: "7"
  minimum: 1
  maximum: 365
  description: How long metrics and logs are kept
- name: sizeGb
  type: integer
  default: "10"
  minimum: 1
  maximum: 4096
  description: Size of the volume, which can only grow
- name: logsGb
  type: integer
  default: "5"
  minimum: 1
  maximum: 4096
  description: How much of the volume logs may use before the oldest are dropped
- name: alertmanager
  type: string
  pattern: (https?://[^@]+)?
  description: URL of an Alertmanager that receives the alerts
