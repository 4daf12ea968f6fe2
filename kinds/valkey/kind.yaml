format: 1
type: VALKEY
title: Valkey
description: A cache and key-value store that speaks the Redis protocol, with automatic failover.
endpoint: {scheme: rediss, port: 6379, check: scripts/is-primary.sh}
secrets: {admin: password}

settings:
  - name: maxMemory
    type: string
    description: The memory for keys, such as 500mb or 4gb. Leave half of a node's memory free.
    default: 1gb
    pattern: '^[1-9][0-9]{0,5}(mb|gb)$'
  - name: evictionPolicy
    type: string
    description: Which keys Valkey deletes when the memory is full. With noeviction, writes fail instead.
    default: noeviction
    choices: [noeviction, allkeys-lru, allkeys-lfu, allkeys-random, volatile-lru, volatile-lfu, volatile-random, volatile-ttl]

defaults:
  ports: [6379]
  certificates: [{dir: /etc/valkey/tls, owner: valkey}]
  files:
    /etc/valkey/password: {text: '{{.Secret "admin"}}'}
    /var/lib/valkey/valkey.conf: {template: templates/valkey.conf, owner: valkey, once: true}
  services: [valkey.service]
  join: scripts/join.sh
  ready: scripts/ready.sh
  reload: scripts/reload.sh
  forget: scripts/forget.sh

roles:
  - name: server
    description: Keeps the data, and runs a sentinel. One server is the primary.
    group: controlPlane
    count: 3
    votes: true
    disk: {path: /data, sizeGb: 10, owner: valkey}
    files:
      /var/lib/valkey/sentinel.conf: {template: templates/sentinel.conf, owner: valkey, once: true}
      /etc/valkey/quorum: {text: "{{majority (len .Nodes.server)}}"}
    services: [sentinel.service]
    found: sed -i "/^replicaof PRIMARY/d; s/ PRIMARY / $PLEIAD_ADDRESS /" /var/lib/valkey/*.conf
    complete: scripts/complete.sh
    drain: scripts/drain.sh
    backup: scripts/backup.sh
    restore: {run: scripts/restore.sh, timeout: 900}
  - name: replica
    description: Serves reads, and never becomes the primary.
    group: workers
    count: 0
    check: scripts/check.sh
    rejoin: scripts/rejoin.sh
    symptoms:
      detached: {cause: it does not follow the primary, remedy: rejoin}

access:
  name: '{{if eq .User.Role "viewer"}}reader{{else}}writer{{end}}' # a user in valkey.conf
  minimumRole: viewer
  env:
    VALKEY_URL: "{{.Cluster.URL}}"
    VALKEY_CA: "{{.Dir}}/ca.pem"
    VALKEY_CERT: "{{.Dir}}/cert.pem"
    VALKEY_KEY: "{{.Dir}}/key.pem"
  example: valkey-cli -u "$VALKEY_URL" --cacert "$VALKEY_CA" --cert "$VALKEY_CERT" --key "$VALKEY_KEY" ping
