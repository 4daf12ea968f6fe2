#!/bin/sh
# Patroni creates the database on the data disk.
set -e
[ ! -d /etc/postgresql/17/main ] || pg_dropcluster 17 main
# With these, "systemctl enable" would take several reloads of systemd.
rm -f /etc/init.d/etcd /etc/init.d/patroni /etc/rc?.d/*etcd /etc/rc?.d/*patroni
