scope: main
name: {{json .Node.Name}}
log: {deduplicate_heartbeat_logs: true}
watchdog: {mode: "off"}
{{- if eq .Node.Role "replica"}}
tags: {nofailover: true, nosync: true}
{{- end}}

etcd3:
  # Patroni reads this only when it starts, so the address must stay valid. It finds the other members itself.
  hosts: {{if eq .Node.Role "server"}}{{.Node.Address}}{{else}}{{.Cluster.Endpoint}}{{end}}:2379
  protocol: https
  cacert: /etc/patroni/tls/ca.pem
  cert: /etc/patroni/tls/cert.pem
  key: /etc/patroni/tls/key.pem

restapi:
  listen: {{.Node.Address}}:8008
  connect_address: {{.Node.Address}}:8008
  {{- /* Patroni reads the CAs again only if their path changes. */}}
  cafile: /etc/patroni/tls/{{if gt (len (.Secrets "ca")) 1}}./{{end}}ca.pem
  certfile: /etc/patroni/tls/cert.pem
  keyfile: /etc/patroni/tls/key.pem
  verify_client: required
ctl:
  cacert: /etc/patroni/tls/ca.pem
  certfile: /etc/patroni/tls/cert.pem
  keyfile: /etc/patroni/tls/key.pem

bootstrap:
  initdb: [data-checksums, encoding: UTF8, locale: C.UTF-8, locale-provider: builtin, sync-method: syncfs]
  post_bootstrap: psql --no-psqlrc --set ON_ERROR_STOP=1 --file /etc/patroni/roles.sql
  dcs: {{template "templates/shared.json" .}}
postgresql:
  listen: 0.0.0.0:5432
  connect_address: {{.Node.Address}}:5432
  {{- /* start-patroni overrides this if the image has a further major version. */}}
  bin_dir: /usr/lib/postgresql/17/bin
  data_dir: /data/postgresql
  pgpass: /var/lib/postgresql/.pgpass
  use_unix_socket: true
  use_unix_socket_repl: true
  remove_data_directory_on_rewind_failure: true
  basebackup: {checkpoint: fast, sync-method: syncfs} # one flush instead of one for each file
  pre_promote: sh -c '/usr/local/sbin/tend-summarizer promotion; /usr/local/sbin/has-current-data'
  before_stop: /usr/local/sbin/dismiss-consumers
  callbacks: {on_start: /usr/local/sbin/assume-role, on_restart: /usr/local/sbin/assume-role, on_role_change: /usr/local/sbin/assume-role}
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator, password: {{json (.Secret "replicator")}}, sslmode: verify-full, sslrootcert: /etc/patroni/tls/ca.pem}
    rewind: {username: rewinder, password: {{json (.Secret "rewinder")}}, sslmode: verify-full, sslrootcert: /etc/patroni/tls/ca.pem}
  parameters:
    unix_socket_directories: /run/postgresql
    shared_buffers: {{.Settings.sharedBuffersMb}}MB
    work_mem: {{.Settings.workMemMb}}MB
    reserved_connections: 2 # see grants.sql
    shared_preload_libraries: pg_stat_statements{{with index .Parameters "shared_preload_libraries"}},{{.}}{{end}}
    pg_stat_statements.track_utility: "off" # those statements can have passwords
    sync_replication_slots: {{eq .Node.Role "server"}}
    min_wal_size: {{or (.Parameter "min_wal_size") (min 80 (div .Node.DiskMB 32))}}MB
    max_wal_size: {{or (.Parameter "max_wal_size") (min 1024 (div .Node.DiskMB 12))}}MB
    {{- $kept := min 2048 (div .Node.DiskMB 4)}}
    max_slot_wal_keep_size: {{or (.Parameter "max_slot_wal_keep_size") $kept}}MB # a lost node must not fill the primary's disk
    {{- if eq .Node.Role "server"}}
    archive_mode: always
    archive_command: /usr/local/sbin/archive-log %p {{div $kept 16}}
    summarize_wal: "on" # for incremental backups
    {{- end}}
    hot_standby_feedback: "on"
    createrole_self_grant: set, inherit
    ssl: "on"
    ssl_cert_file: /etc/patroni/tls/cert.pem
    ssl_key_file: /etc/patroni/tls/key.pem
    ssl_ca_file: /etc/patroni/users-ca.pem
    {{- /* Patroni ignores those here that it takes from shared.json. */}}
    {{- range $name, $value := .Parameters}}
    {{- if not (eq $name "shared_preload_libraries" "min_wal_size" "max_wal_size" "max_slot_wal_keep_size")}}
    {{$name}}: {{json $value}}
    {{- end}}{{end}}
    pleiad.configuration: v{{slice (hex (sha256 (print (json .Settings) (json .Parameters)))) 0 16}}
  pg_hba:
    - local all postgres peer
    - local replication replicator scram-sha-256
    - hostssl replication replicator {{.Cluster.Subnet}} scram-sha-256
    - hostssl postgres replicator,rewinder {{.Cluster.Subnet}} scram-sha-256
    - host all postgres,replicator,rewinder all reject
    - local postgres pleiad_pooler,pleiad_metrics peer map=services
    - local all replicator,rewinder,reader,pleiad_rescue reject
    - hostssl all reader,pleiad_rescue all cert map=users
    - include_if_exists /run/postgresql-space-hba.conf # see space.sh
    - local all writer peer map=services # see source.sh
    - hostssl all writer all cert map=users
    - hostssl all all all scram-sha-256
    - local all all scram-sha-256 # from PgBouncer
  pg_ident:
    - services pgbouncer pleiad_pooler
    - services prometheus pleiad_metrics
    - services nobody writer
    - "users /^reader: reader"
    - "users /^writer: writer"
    - "users /^writer: pleiad_rescue"
