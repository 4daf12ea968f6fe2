version: v17.0.0
versionFrom: postgresql-* # operators can add a later major version; see docs/use/postgresql-admin.md
suite: trixie
packages:
  [postgresql-17, postgresql-17-pgvector, postgresql-17-postgis-3, locales, patroni, python3-etcd, etcd-server, etcd-client, pgbouncer, haproxy,
    prometheus-postgres-exporter, zstd]
sources:
  - name: extensions
    optional: true
    hint: a text file with the names of further extensions that users may create
    install: /etc/patroni/extensions
  - name: locales
    optional: true
    hint: a text file with further locales, such as hu_HU
    install: /etc/patroni/locales
users: [pgbouncer]
customize: customize.sh
