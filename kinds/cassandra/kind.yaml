format: 1
type: CASSANDRA
title: Cassandra
description: A wide-column database that spreads its data over all nodes, and takes writes on each of them.
endpoint: {scheme: cql, port: 9042, quorum: scripts/quorum.sh}
backups: {format: tar}
secrets:
  ca: {type: ca, commonName: cassandra, rotation: announced, description: the CA of the nodes}
  users: {type: ca} # the nodes must not take a user's certificate for a peer's
  admin: {type: password, rotation: quiet, description: the password with which Pleiad manages the database}
  writer: {type: password, rotation: announced, description: the password of contributors and owners}
  reader: {type: password, rotation: announced, description: the password of viewers}
versions: {upgrade: minor, downgrade: patch}
words: {server: the database, force: does not let the node send its data to the others}

settings:
  - name: repairDays
    type: integer
    description: The days between two repairs of a node's data. Keep it below the gc_grace_seconds of all tables.
    default: 7
    minimum: 1
    maximum: 9
    change: reload

conditions: # see review.sh
  - {type: WritesPossible, sound: a write reaches a quorum}
  - {type: DataReplicated, sound: each keyspace has enough copies}
  - {type: DataRepaired, sound: no repair has failed}

actions:
  - name: repair
    description: Make all copies of the node's data equal now.
    needsNode: true
    script: {run: cassandra-repair now, timeout: 86400}
  - name: remove-lost-members
    description: Remove the members that are down and belong to no node, and copy their data from the others.
    script: {run: scripts/remove-lost.sh, timeout: 86400}

defaults:
  disk: {path: /data, sizeGb: 10, owner: cassandra, sharded: true}
  flavor: {cpus: 2, memoryGb: 4, minimumMemoryMb: 1536}
  ports: [9042]
  certificates: [{dir: /etc/cassandra/tls, owner: cassandra}]
  files:
    /etc/cassandra/node.env: templates/node.env
    /etc/cassandra/parameters.yaml: templates/parameters
    /etc/cassandra/accounts: templates/accounts
  services: [cassandra.service, cassandra-repair.timer]
  join: {run: scripts/join.sh, timeout: 86400} # a new node copies its share
  ready: {run: scripts/ready.sh, timeout: 3600}
  reload: {run: scripts/reload.sh, timeout: 600}
  apply: {run: scripts/apply.sh, timeout: 600}
  check: scripts/check.sh
  metrics: scripts/metrics.sh
  shed: scripts/shed.sh
  forget: {run: scripts/forget.sh, timeout: 86400}
  backup: {run: scripts/backup.sh, timeout: 43200}
  symptoms:
    starting: {cause: it is starting, working: true}
    catching-up: {cause: it is getting the writes that it has missed, working: true}
    stopped: {cause: it has stopped serving after an error of its disk, remedy: restart}

roles:
  - name: server
    description: Keeps a share of the data, and can have the cluster's address.
    group: controlPlane
    counts: [1, 3, 4, 5, 6, 7, 8, 9]
    count: 3
    found: {run: scripts/found.sh, timeout: 3600}
    complete: {run: scripts/complete.sh, timeout: 3600}
    survey: scripts/survey.sh
    review: scripts/review.sh
    fewest: scripts/fewest.sh
    unpack: {run: scripts/unpack.sh, timeout: 43200}
    restore: {run: scripts/restore.sh, timeout: 86400}
    testRestore: {run: scripts/test-restore.sh, timeout: 86400}
  - name: worker
    description: Keeps a share of the data. Add these beyond nine servers.
    group: workers
    count: 0

access:
  issuer: users
  minimumRole: viewer
  loginRoles:
    - {name: writer, description: The rights of a contributor.}
    - {name: reader, description: The rights of a viewer.}
  files:
    cqlshrc: |
      [connection]
      hostname = {{.Cluster.Endpoint}}
      ssl = true
      [ssl]
      certfile = {{.Dir}}/ca.pem
      validate = true
      [authentication]
      credentials = {{.Dir}}/credentials
    credentials: |
      {{$role := "writer"}}{{if eq .User.Role "viewer"}}{{$role = "reader"}}{{end -}}
      [PlainTextAuthProvider]
      username = pleiad-{{$role}}-{{slice (hex (sha256 (.Secret $role))) 0 8}}
      password = {{.Secret $role}}
  env:
    CASSANDRA_HOST: "{{.Cluster.Endpoint}}"
    CASSANDRA_CA: "{{.Dir}}/ca.pem"
    CASSANDRA_CREDENTIALS: "{{.Dir}}/credentials"
    CQLSHRC: "{{.Dir}}/cqlshrc"
  loginAdvice: The application must use TLS and trust the CA. The data center is dc1.
  client: {command: [cqlsh, --cqlshrc, $CQLSHRC]}
  example: cqlsh --cqlshrc "$CQLSHRC" -e 'DESCRIBE KEYSPACES'
