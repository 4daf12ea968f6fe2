#!/bin/sh
# Only etcd must restart for another CA. Patroni and PostgreSQL keep running.
. scripts/common.sh
case " $* " in *" ca:"*) ;; *) exit 0 ;; esac
systemctl restart etcd.service
await etcdctl endpoint health
