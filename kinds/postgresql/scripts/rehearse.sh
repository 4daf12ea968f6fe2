#!/bin/bash
# Converts a copy of the running database, and throws it away.
. scripts/common.sh
. scripts/upgrade.sh
work=$PLEIAD_SCRATCH/work

! is_converted || exit 0
cd /
install -d -o postgres -g postgres -m 700 "$work"
PGPASSWORD=$(cat /etc/patroni/replicator) as_postgres "$bin/pg_basebackup" --host /run/postgresql --username replicator --no-password \
  --checkpoint fast --no-sync --no-manifest --pgdata "$work/old"
upgrade_copy
