version: v17.0.0
suite: trixie
packages: [postgresql-17, patroni, python3-etcd, etcd-server, etcd-client]
customize: customize.sh
