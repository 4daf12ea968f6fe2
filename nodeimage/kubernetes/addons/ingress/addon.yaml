version: v3.7.13
description: Ingress and Gateway API with an address and TLS (Traefik)
default: true
requires: [load-balancer]
addresses: 1
withoutAddresses: true # it then listens on every worker's own address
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
  - name: readTimeoutSeconds
    description: Time for a client to send a whole request, including an upload; 0 means no limit
    type: integer
    default: "600"
    minimum: 0
    maximum: 86400
  - name: responseTimeoutSeconds
    description: Time for an application to begin its response after it has the whole request; 0 means no limit
    type: integer
    default: "0"
    minimum: 0
    maximum: 86400
  - name: writeTimeoutSeconds
    description: Time from a request's headers to the end of its response, including a download; 0 means no limit
    type: integer
    default: "0"
    minimum: 0
    maximum: 86400
  - name: idleTimeoutSeconds
    description: Time for which a client's connection stays open between requests
    type: integer
    default: "180"
    minimum: 1 # with 0, Go's server would use the read timeout
    maximum: 86400
