# Patroni elects the primary through an etcd that runs on the same nodes. etcd and Patroni's API
# accept only the nodes' certificates, and PostgreSQL only those of the CA "users".
format: 1
type: POSTGRESQL
title: PostgreSQL
description: A relational database with replicas and automatic failover.
endpoint:
  scheme: postgresql
  port: 5432
  readPort: 5433
  otherPorts: [{name: connection pool, port: 6432}]
  check: scripts/is-primary.sh
secrets:
  ca: {type: ca, commonName: postgresql, rotation: announced, description: the CA of the nodes}
  users: {type: ca, rotation: quiet, description: the CA of people's certificates}
  # A role has one password, so standbys cannot open new connections for the moment in which it changes.
  replicator: {type: password, rotation: quiet, description: the password of standbys}
  rewinder: {type: password, rotation: quiet, description: the password of pg_rewind}
versions: {upgrade: minor, downgrade: minor, programs: postgresql-*} # each major release has its own format of files; see convert
backups: {format: tar.zst, changeLog: true, incremental: true}
words: {server: the database}

settings:
  - name: synchronous
    type: boolean
    description: Whether a commit waits until most servers have it, so that a failover loses nothing.
    default: true
    change: reload
  - name: maxConnections
    type: integer
    description: The number of connections that each node accepts.
    default: 100
    minimum: 25
    maximum: 5000
    change: restart
  - name: sharedBuffersMb
    type: integer
    description: PostgreSQL's cache in MB. A quarter of a node's memory is a good value.
    default: 256
    minimum: 16
    maximum: 262144
    change: restart
  - name: workMemMb
    type: integer
    description: The memory in MB for each sort or hash of a query, before it uses the disk.
    default: 4
    minimum: 1
    maximum: 65536
    change: reload
  - name: poolMode
    type: string
    description: When a client on port 6432 gives its connection back to the pool.
    default: transaction
    choices: [transaction, session]
    change: reload
  - name: poolSize
    type: integer
    description: The connections that the pool opens for each pair of a user and a database.
    default: 20
    minimum: 1
    maximum: 5000
    change: reload

refusals:
  - setting: sharedBuffersMb
    when: gt (mul 4 .Settings.sharedBuffersMb) (mul 3 .Node.MemoryMB)
    message: the cache can have at most {{div (mul 3 .Node.MemoryMB) 4}} of its {{.Node.MemoryMB}} MB
  - setting: maxConnections
    when: gt (add .Settings.maxConnections .Settings.sharedBuffersMb) .Node.MemoryMB
    message: each connection needs at least 1 of its {{.Node.MemoryMB}} MB, and the cache takes {{.Settings.sharedBuffersMb}}
  - setting: workMemMb
    when: gt (add (mul 2 .Settings.workMemMb) .Settings.sharedBuffersMb) .Node.MemoryMB
    message: one hash can take twice that value of its {{.Node.MemoryMB}} MB, and the cache takes {{.Settings.sharedBuffersMb}}
  - setting: poolSize
    when: gt (add 5 .Settings.poolSize) .Settings.maxConnections
    message: the pool must leave 5 of its {{.Settings.maxConnections}} connections free
  - setting: max_locks_per_transaction
    when: >-
      gt (div (mul (.Parameter "max_locks_per_transaction") (add .Settings.maxConnections (.Parameter "max_prepared_transactions"))) 2000)
      (div .Node.MemoryMB 4)
    message: the locks of all connections can have at most a quarter of its {{.Node.MemoryMB}} MB, in which 2,000 take one
  - setting: maintenance_work_mem
    when: gt (add (div (.Parameter "maintenance_work_mem") 1024) .Settings.sharedBuffersMb) .Node.MemoryMB
    message: it has {{.Node.MemoryMB}} MB, and the cache takes {{.Settings.sharedBuffersMb}}
  - setting: max_wal_size
    when: gt (.Parameter "max_wal_size") (div .Node.DiskMB 4)
    message: &logFillsDisk the write-ahead log can have at most a quarter of its data disk, which is {{div .Node.DiskMB 4}} MB
  - {setting: min_wal_size, when: 'gt (.Parameter "min_wal_size") (div .Node.DiskMB 4)', message: *logFillsDisk}
  - setting: max_slot_wal_keep_size
    when: gt (.Parameter "max_slot_wal_keep_size") (div .Node.DiskMB 2)
    message: slots can keep at most half of its data disk, which is {{div .Node.DiskMB 2}} MB

conditions: # see review.sh
  - {type: WritesPossible, sound: the primary takes writes}
  - {type: StandbysAdvance, sound: the standbys keep up with the primary}
  - {type: SlotsSafe, sound: all replication slots would survive a failover}

actions:
  - name: switchover
    description: Make a standby the primary. No commit is lost, and clients must reconnect.
    roles: [server]
    duty: standby
    becomes: primary
    script: {run: scripts/switchover.sh, timeout: 300}
  - name: cut-over
    description: End an import that follows its source, once the writes there have stopped. It copies the last changes and the sequences.
    roles: [server]
    duty: primary
    script: {run: scripts/cut-over.sh, timeout: 3600}
  - name: stop-following
    description: Abandon an import that follows its source. The data that has arrived stays.
    roles: [server]
    duty: primary
    script: scripts/stop-following.sh

defaults:
  ports: [5432]
  disk: {path: /data, sizeGb: 20, owner: postgres}
  certificates: [{dir: /etc/patroni/tls, owner: postgres}]
  files:
    /etc/patroni/patroni.yml: {template: templates/patroni.yml, owner: postgres}
    /etc/patroni/users-ca.pem: {text: '{{.Secret "users"}}', owner: postgres}
    /etc/patroni/etcdctl.env: templates/etcdctl.env
    /etc/patroni/replicator: {text: '{{.Secret "replicator"}}'}
    /etc/patroni/passwords.json: {text: '{"replicator": "{{.Secret "replicator"}}", "rewinder": "{{.Secret "rewinder"}}"}', owner: postgres}
    /etc/patroni/room-mb: {text: '{{div (mul 7 .Node.DiskMB) 10}}'} # up to which old files may stay; df can show the host's pool
    /etc/patroni/shared.json: templates/shared.json
    /etc/patroni/parameters.json: {text: "{{json .Parameters}}"}
    /etc/patroni/logins.json: {text: "{{with .Logins}}{{json .}}{{else}}[]{{end}}", owner: postgres}
  ready: {run: scripts/ready.sh, timeout: 3600} # a new node copies the whole database
  reload: scripts/reload.sh
  apply: {run: scripts/apply.sh, timeout: 600} # a restart first writes the whole cache to the disk
  duty: scripts/duty.sh
  metrics: scripts/metrics.sh
  check: scripts/check.sh
  rejoin: scripts/rejoin.sh
  space: scripts/space.sh
  symptoms:
    no-quorum: {cause: its etcd has no quorum, advice: start the other servers' hosts}
    stale: {cause: it is too far behind the primary to catch up, permanent: true, remedy: rejoin}
    superseded: {cause: a restore or a recovery has replaced its data, permanent: true, remedy: rejoin}
    hung: {cause: its PostgreSQL does not answer new clients, remedy: rejoin}
    paused: {cause: it allows fewer connections than the primary and cannot follow it, permanent: true, remedy: rejoin}
    copying: {cause: it is copying the database, working: true}
    recovering: {cause: it is replaying its write-ahead log, working: true}
    damaged: {cause: its data is damaged, remedy: reset}
    no-room:
      cause: its data disk is too full for PostgreSQL to start
      advice: run 'pleiad cluster update NAME --data-disk-size GB', or drop tables on the primary; see /manual/use/postgresql on the server
    summarizer:
      cause: its WAL summarizer is stuck, so incremental backups fail
      advice: wait two minutes, in which the node restarts it
      degraded: true
    crowded:
      cause: all its connections are in use
      advice: connect with 'psql -U pleiad_rescue' and end idle sessions with pg_terminate_backend, or run 'pleiad cluster update NAME --set maxConnections=NUMBER'
      degraded: true
    full:
      cause: its data disk is full, so it only serves reads
      advice: run 'pleiad cluster update NAME --data-disk-size GB', or connect with 'psql -U pleiad_rescue' and drop tables; see /manual/use/postgresql on the server
      degraded: true

roles:
  - name: server
    description: Keeps the data, and votes. One server is the primary.
    group: controlPlane
    count: 3
    votes: true
    together: true
    ports: [5432, 5433, 6432]
    certificates: [{dir: /etc/etcd/tls, owner: etcd}, {dir: /etc/pgbouncer/tls, owner: pgbouncer}]
    files:
      /etc/haproxy/haproxy.cfg: templates/haproxy.cfg
      /etc/pgbouncer/pgbouncer.ini: templates/pgbouncer.ini
      /etc/etcd/etcd.env: templates/etcd.env
    services: [etcd.service, patroni.service, pgbouncer.service, haproxy.service]
    found: # Patroni then elects the server that creates the database
      run: scripts/found.sh
      stdin: "ETCD_INITIAL_CLUSTER={{range .Nodes.server}}{{.Name}}=https://{{.Address}}:2380,{{end}}\n"
    join: {run: scripts/join.sh, timeout: 300}
    rekey: scripts/rekey.sh
    review: scripts/review.sh
    missing: scripts/missing.sh
    putBack: scripts/put-back.sh
    complete: scripts/complete.sh
    drain: {run: scripts/drain.sh, timeout: 300}
    revive: {run: scripts/revive.sh, timeout: 43200} # it can replay a long change log
    demote: scripts/demote.sh
    forget: scripts/forget.sh
    backup: {run: scripts/backup.sh, timeout: 43200}
    unpack: {run: scripts/unpack.sh, timeout: 43200}
    import: {run: scripts/import.sh, timeout: 86400}
    beforeTest: {run: scripts/before-test.sh, timeout: 600}
    testRestore: {run: scripts/test-restore.sh, timeout: 43200}
    restore: {run: scripts/restore.sh, timeout: 3600}
    rehearse: {run: scripts/rehearse.sh, timeout: 86400}
    convert: {run: scripts/convert.sh, timeout: 86400}
  - name: replica
    description: Serves reads, and never becomes the primary.
    group: workers
    count: 0
    services: [patroni.service]

access:
  issuer: users
  name: '{{if eq .User.Role "viewer"}}reader{{else}}writer{{end}}:{{.User.Name}}' # see pg_ident in patroni.yml
  minimumRole: viewer
  loginRoles: # see logins.sql
    - {name: writer, description: The rights of a contributor.}
    - {name: reader, description: The rights of a viewer.}
    - {name: replication, description: "Logical replication and change data capture, which can read all data."}
  env:
    PGHOST: "{{.Cluster.Endpoint}}"
    PGPORT: "5432"
    PGDATABASE: app
    PGUSER: '{{if eq .User.Role "viewer"}}reader{{else}}writer{{end}}'
    PGTARGETSESSIONATTRS: primary
    PGSSLMODE: verify-full
    PGSSLROOTCERT: "{{.Dir}}/ca.pem"
    PGSSLCERT: "{{.Dir}}/cert.pem"
    PGSSLKEY: "{{.Dir}}/key.pem"
    PG_READS: port=5433 target_session_attrs=any
    PG_REPLICAS: >-
      host={{join "," (or .Members.replica .Members.server .Nodes.server).Addresses}}
      target_session_attrs=prefer-standby load_balance_hosts=random
  loginPath: /app?sslmode=require
  loginAdvice: To verify the server too, save the CA as ca.pem, and end the URL with sslmode=verify-full&sslrootcert=ca.pem.
  client: {command: [psql]}
  example: psql
