version: v3.7.13
description: Ingress and Gateway API with an address and TLS (Traefik)
default: true
requires: [load-balancer]
addresses: 1
certificates:
  - {name: default, dnsNames: ["*.$cluster.internal", $domains]}
values:
  - name: domains
    description: Further names in the certificate, such as shop.example.com or *.example.com
    type: list
  - name: replicas
    description: Number of proxies, limited to the number of nodes
    type: integer
    default: "2"
    minimum: 1
    maximum: 20
  - name: redirectToHTTPS
    description: Whether to redirect all HTTP requests to HTTPS
    type: boolean
    default: "false"
