version: v0.16.2
description: Addresses for Services of type LoadBalancer (MetalLB)
default: true
withoutAddresses: true
token: true # the speakers derive the key for their gossip from it
values:
  - name: addresses
    description: Number of addresses for Services
    type: integer
    default: "4"
    minimum: 0
    maximum: 64
  - name: bgpPeers
    description: Routers that also learn the addresses through BGP, each as ASN@ADDRESS
    type: list
    pattern: '[1-9]\d{0,9}@((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\.|$)){4}'
  - name: bgpASN
    description: Autonomous system number of the cluster
    type: integer
    default: "64512"
    minimum: 1
    maximum: 4294967294
