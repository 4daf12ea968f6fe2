# Patroni elects the primary through an etcd that runs on the same nodes. etcd and Patroni's API
# accept only the nodes' certificates, and PostgreSQL only those of the CA "users".
format: 1
type: POSTGRESQL
title: PostgreSQL
description: A relational database with replicas and automatic failover.
endpoint: {scheme: postgresql, port: 5432, check: scripts/is-primary.sh}
secrets: {users: ca, replicator: password, rewinder: password}
versions: {upgrade: minor, downgrade: minor} # each major release has its own format of files
words: {server: the database}

settings:
  - name: synchronous
    type: boolean
    description: Whether a commit waits until a second server has it, so that a failover loses nothing.
    default: true
  - name: maxConnections
    type: integer
    description: The number of connections that each node accepts.
    default: 100
    minimum: 25
    maximum: 5000
  - name: sharedBuffersMb
    type: integer
    description: PostgreSQL's cache in MB. A quarter of a node's memory is a good value.
    default: 256
    minimum: 16
    maximum: 262144

defaults:
  ports: [5432]
  disk: {path: /data, sizeGb: 20, owner: postgres}
  certificates: [{dir: /etc/patroni/tls, owner: postgres}]
  files:
    /etc/patroni/patroni.yml: {template: templates/patroni.yml, owner: postgres}
    /etc/patroni/users-ca.pem: {text: '{{.Secret "users"}}', owner: postgres}
    /etc/patroni/etcdctl.env: templates/etcdctl.env
  ready: {run: scripts/ready.sh, timeout: 3600} # a new node copies the whole database
  reload: systemctl reload patroni.service # etcd reads its certificate for each connection
  check: scripts/check.sh
  rejoin: scripts/rejoin.sh
  space: scripts/space.sh
  symptoms:
    no-quorum: {cause: its etcd has no quorum, advice: start the other servers' hosts}
    stale: {cause: it is too far behind the primary to catch up, permanent: true, remedy: rejoin}
    hung: {cause: its PostgreSQL does not answer new clients, remedy: rejoin}
    copying: {cause: it is copying the database, working: true}
    recovering: {cause: it is replaying its write-ahead log, working: true}
    damaged: {cause: its data is damaged, remedy: reset}
    crowded:
      cause: all its connections are in use
      advice: close idle connections in the applications, or give them smaller pools
      degraded: true
    full:
      cause: its data disk is full, so it only serves reads
      advice: connect with 'psql -U pleiad_rescue', and drop or truncate tables; see /manual/use/postgresql on the server
      degraded: true

roles:
  - name: server
    description: Keeps the data, and votes. One server is the primary.
    group: controlPlane
    count: 3
    votes: true
    certificates: [{dir: /etc/etcd/tls, owner: etcd}]
    files:
      /etc/etcd/etcd.env: templates/etcd.env
      /etc/patroni/replicator: {text: '{{.Secret "replicator"}}'}
    services: [etcd.service, patroni.service]
    found: echo "ETCD_INITIAL_CLUSTER=$PLEIAD_NAME=https://$PLEIAD_ADDRESS:2380" >/etc/etcd/members.env
    join: {run: scripts/join.sh, timeout: 300}
    complete: scripts/complete.sh
    drain: scripts/drain.sh
    demote: scripts/demote.sh
    backup: {run: scripts/backup.sh, timeout: 3600}
    restore: {run: scripts/restore.sh, timeout: 3600}
  - name: replica
    description: Serves reads, and never becomes the primary.
    group: workers
    count: 0
    services: [patroni.service]

access:
  issuer: users
  name: '{{if eq .User.Role "viewer"}}reader{{else}}writer{{end}}:{{.User.Name}}' # see pg_ident in patroni.yml
  minimumRole: viewer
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
    PG_REPLICAS: >-
      host={{join "," (or .Members.replica .Members.server).Addresses}}
      target_session_attrs=prefer-standby load_balance_hosts=random
  example: psql
