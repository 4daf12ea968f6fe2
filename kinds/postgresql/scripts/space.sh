#!/bin/sh
# A full disk makes sessions read-only. Clients can override that, so at the critical level only viewers
# and pleiad_rescue can connect. The two files are in memory, so no backup or copy has them.
. scripts/common.sh
settings=/run/postgresql-space.conf rules=/run/postgresql-space-hba.conf
case $1 in
  normal) setting='' rule='' ending=false ;;
  full) setting='default_transaction_read_only = on' rule='' ending='backend_xid IS NOT NULL' ;;
  critical) setting='default_transaction_read_only = on' rule='host all all all reject\nlocal all all reject\n' ending="usename <> 'reader'" ;;
esac
printf %s "$setting" >$settings
printf %b "$rule" >$rules
[ "$1" != normal ] || [ -e /data/postgresql/postmaster.pid ] || exit 0

# Patroni cannot write an include itself, but it keeps this file.
base=/data/postgresql/postgresql.base.conf
[ -e $base ]
grep -qF $settings $base || echo "include_if_exists '$settings'" >>$base
sql "SELECT pg_reload_conf(), count(pg_terminate_backend(pid)) FROM pg_stat_activity
  WHERE backend_type = 'client backend' AND usename NOT IN ('postgres', 'rewinder', 'replicator', 'pleiad_rescue') AND $ending" >/dev/null
# This frees old parts of the write-ahead log, and continues if it takes longer than the call. The guard must not wait for it,
# because a fast writer can use up the reserve in those seconds.
[ "$1" = normal ] || { sql CHECKPOINT >/dev/null 2>&1 & }
