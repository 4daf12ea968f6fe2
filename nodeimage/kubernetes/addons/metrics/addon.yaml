version: v0.9.0
description: kubectl top and horizontal pod autoscaling (metrics-server)
default: true
kubeletCertificates: true
certificates:
  - {name: serving, dnsNames: [metrics-server.kube-system.svc]}
values:
  - name: intervalSeconds
    description: Time between two measurements
    type: integer
    default: "15"
    minimum: 10
    maximum: 300
