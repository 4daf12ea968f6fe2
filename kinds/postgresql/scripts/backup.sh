#!/bin/sh
# The backup has the primary's files. Loading an SQL dump would run users' functions as the superuser.
set -e
PGPASSWORD=$(cat /etc/patroni/replicator) PGSSLMODE=verify-full PGSSLROOTCERT=/etc/patroni/tls/ca.pem \
  pg_basebackup --host "$PLEIAD_ENDPOINT" --username replicator --no-password --checkpoint fast \
  --format tar --gzip --wal-method fetch --no-manifest --pgdata - >"$PLEIAD_BACKUP_FILE"
