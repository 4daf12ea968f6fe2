format: 1
type: VALKEY
title: Valkey
description: A cache and key-value store that speaks the Redis protocol, with automatic failover.
endpoint: {scheme: rediss, port: 6379, readPort: 6380, check: scripts/is-primary.sh, quorum: scripts/quorum.sh}
backups: {format: rdb}
secrets:
  ca: {type: ca, commonName: valkey, rotation: announced, description: the CA of the nodes and of people's certificates}
  admin: {type: password, rotation: quiet, description: the password of replicas and sentinels}
  observer: {type: password, rotation: quiet, description: the password of health checks and metrics}
versions: {upgrade: major, downgrade: patch} # a release reads the files of all earlier ones
words: {server: the database}

settings:
  - name: maxMemory
    type: string
    description: The memory for keys, such as 500mb or 4gb. Leave half of a node's memory free.
    default: 1gb
    pattern: '^[1-9][0-9]{0,5}(mb|gb)$'
    change: reload
  - name: evictionPolicy
    type: string
    description: Which keys Valkey deletes when the memory is full. With noeviction, writes fail instead.
    default: noeviction
    choices: [noeviction, allkeys-lru, allkeys-lfu, allkeys-random, volatile-lru, volatile-lfu, volatile-random, volatile-ttl]
    change: reload
  - name: failoverSeconds
    type: integer
    description: How long the primary may not answer before another server takes over. No command may take longer.
    default: 15
    minimum: 3
    maximum: 30
    change: reload
  - name: requireMajority
    type: boolean
    description: Whether a primary refuses writes while it is cut off from most servers, because a failover would lose them.
    default: true
    change: reload

refusals:
  - setting: maxMemory
    when: gt (mul 10 (megabytes .Settings.maxMemory)) (mul 9 .Node.MemoryMB)
    message: the keys can have at most {{div (mul 9 .Node.MemoryMB) 10}} of its {{.Node.MemoryMB}} MB
  - setting: repl-backlog-size
    when: gt (add (div (.Parameter "repl-backlog-size") 1048576) (megabytes .Settings.maxMemory)) .Node.MemoryMB
    message: it has {{.Node.MemoryMB}} MB, and the keys can take {{.Settings.maxMemory}}

conditions: # see review.sh
  - {type: MemoryLeft, sound: there is memory for further keys}

actions:
  - name: switchover
    description: Make a standby the primary. No write is lost, and clients must reconnect.
    roles: [server]
    duty: standby
    becomes: primary
    script: scripts/switchover.sh

defaults:
  ports: [6379]
  certificates: [{dir: /etc/valkey/tls, owner: valkey}]
  files:
    /etc/valkey/password: {text: '{{.Secret "admin"}}', owner: valkey}
    /etc/valkey/users.acl: {template: templates/users.acl, owner: valkey}
    /etc/valkey/exporter.env: {text: 'REDIS_PASSWORD={{.Secret "observer"}}'}
    /etc/valkey/parameters: templates/parameters
    /var/lib/valkey/valkey.conf: {template: templates/valkey.conf, owner: valkey, once: true}
  services: [valkey.service]
  join: scripts/join.sh
  ready: {run: scripts/ready.sh, timeout: 3600} # a new node loads or copies all data
  reload: scripts/reload.sh
  rekey: scripts/rekey.sh
  apply: scripts/apply.sh
  duty: scripts/duty.sh
  metrics: scripts/metrics.sh
  forget: scripts/forget.sh

roles:
  - name: server
    description: Keeps the data, and runs a sentinel. One server is the primary.
    group: controlPlane
    count: 3
    votes: true
    disk: {path: /data, sizeGb: 10, owner: valkey}
    ports: [6379, 6380]
    files:
      /etc/haproxy/haproxy.cfg: templates/haproxy.cfg
      /var/lib/valkey/sentinel.conf: {template: templates/sentinel.conf, owner: valkey, once: true}
      /etc/valkey/quorum: {text: "{{majority (len .Nodes.server)}}"}
      /etc/valkey/min-replicas: {text: "{{if .Settings.requireMajority}}{{div (len .Nodes.server) 2}}{{else}}0{{end}}"}
    services: [sentinel.service, haproxy.service]
    found: sed -i "/^replicaof PRIMARY/d; s/ PRIMARY / $PLEIAD_ADDRESS /" /var/lib/valkey/*.conf
    complete: scripts/complete.sh
    drain: scripts/drain.sh
    revive: {run: scripts/revive.sh, timeout: 3600} # it loads all data, as restore does
    backup: {run: scripts/backup.sh, timeout: 43200}
    unpack: {run: scripts/unpack.sh, timeout: 43200}
    restore: {run: scripts/restore.sh, timeout: 3600}
    import: {run: scripts/import.sh, timeout: 43200}
    beforeTest: scripts/before-test.sh
    testRestore: {run: scripts/test-restore.sh, timeout: 43200}
    check: scripts/check-server.sh
    review: scripts/review.sh
    space: scripts/space.sh
    symptoms:
      loading: {cause: it is loading its data, working: true}
      copying: {cause: it is copying the data, working: true}
      yielding:
        cause: it has restarted, and waits for a server with newer data to take over
        advice: wait, and start the hosts of the other servers if they are down
        working: true
      damaged: {cause: its data is damaged, remedy: reset}
      full:
        cause: its data disk is full, so clients can only read and delete
        advice: delete keys, or run 'pleiad cluster update NAME --data-disk-size GB'; see /manual/use/valkey on the server
        degraded: true
  - name: replica
    description: Serves reads, and never becomes the primary.
    group: workers
    count: 0
    check: scripts/check.sh
    rejoin: scripts/rejoin.sh
    symptoms:
      loading: {cause: it is loading its data, working: true}
      copying: {cause: it is copying the data, working: true}
      detached: {cause: it does not follow the primary, remedy: rejoin}

access:
  name: '{{if eq .User.Role "viewer"}}reader{{else}}writer{{end}}' # a user in users.acl
  minimumRole: viewer
  loginRoles:
    - {name: writer, description: The rights of a contributor.}
    - {name: reader, description: The rights of a viewer.}
  env:
    VALKEY_URL: "{{.Cluster.URL}}"
    VALKEY_READ_URL: "{{.Cluster.ReadURL}}"
    VALKEY_CA: "{{.Dir}}/ca.pem"
    VALKEY_CERT: "{{.Dir}}/cert.pem"
    VALKEY_KEY: "{{.Dir}}/key.pem"
  loginAdvice: The application must trust the CA.
  client: {command: [valkey-cli, -u, $VALKEY_URL, --cacert, $VALKEY_CA, --cert, $VALKEY_CERT, --key, $VALKEY_KEY]}
  example: valkey-cli -u "$VALKEY_URL" --cacert "$VALKEY_CA" --cert "$VALKEY_CERT" --key "$VALKEY_KEY" ping
