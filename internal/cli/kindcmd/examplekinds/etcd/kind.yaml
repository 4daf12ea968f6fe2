# A working kind that keeps state: etcd, whose members vote and have data disks. Change it step by step, and
# run "pleiad kind check" after each. For all keys, see /manual/reference/kind-yaml on the server.
format: 1
type: ETCD
title: etcd
description: A replicated store for keys and values.
endpoint: {scheme: https, port: 2379}

# etcd takes every certificate of this CA for a member, so users get theirs from another.
secrets: {peers: ca}

roles:
  - name: member
    description: Has a copy of all data, and a vote.
    group: controlPlane
    count: 3
    votes: true # Pleiad adds and removes one node at a time, and keeps a majority
    disk: {path: /data, sizeGb: 5, owner: etcd} # moves to the node's successor
    ports: [2379]
    certificates:
      - {dir: /etc/etcd/tls, owner: etcd}
      - {dir: /etc/etcd/peer, owner: etcd, issuer: peers}
    files: {/etc/default/etcd: templates/etcd.env}
    services: [etcd.service]
    found: scripts/found.sh # on the first node
    join: {run: scripts/join.sh, timeout: 5m} # on each other node
    ready: |
      . scripts/common.sh
      etcdctl endpoint health
    reload: "true" # etcd reads its certificates for each connection
    demote: scripts/demote.sh # on the leader, for a node that leaves or is gone
    revive: scripts/found.sh # on the last node, after the others are lost

access:
  env:
    ETCDCTL_ENDPOINTS: "{{.Cluster.URL}}"
    ETCDCTL_CACERT: "{{.Dir}}/ca.pem"
    ETCDCTL_CERT: "{{.Dir}}/cert.pem"
    ETCDCTL_KEY: "{{.Dir}}/key.pem"
  example: etcdctl put greeting hello
