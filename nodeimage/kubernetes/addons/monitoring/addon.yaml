version: v1.151.0
description: Sends metrics and logs to the project's monitoring store
kubeletCertificates: true
values:
- name: intervalSeconds
  type: integer
  default: "30"
  minimum: 5
  maximum: 120
  description: Time between two samples of a metric
