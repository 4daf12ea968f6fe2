#!/bin/sh
# Makes this node the only member of etcd, and the primary.
. scripts/common.sh
[ -e /data/postgresql/global/pg_control ] || { echo "this node has no complete copy of the database" >&2 && exit 1; }
force=/run/systemd/system/etcd.service.d/alone.conf
relax() { rm -f $force && systemctl daemon-reload; }

systemctl stop patroni.service
trap relax EXIT
printf '[Service]\nEnvironment=ETCD_FORCE_NEW_CLUSTER=true\n' | install -D --mode 0644 /dev/stdin $force
systemctl daemon-reload
systemctl restart etcd.service
await etcdctl endpoint health
relax

# These keys would tell Patroni that a lost node has newer data.
for key in sync status failsafe failover leader members/; do etcdctl del --prefix "/service/main/$key"; done
systemctl start patroni.service
until patroni /primary >/dev/null 2>&1; do sleep 1; done
