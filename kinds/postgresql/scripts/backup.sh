#!/bin/sh
# The backup has the primary's files. Loading an SQL dump would run users' functions as the superuser.
# The write-ahead log is streamed into a second archive, because a busy primary would not keep it.
set -e
parts=$PLEIAD_BACKUP_FILE.parts
trap 'rm -rf "$parts"' EXIT
rm -rf "$parts" "$PLEIAD_BACKUP_FILE"
PGPASSWORD=$(cat /etc/patroni/replicator) PGSSLMODE=verify-full PGSSLROOTCERT=/etc/patroni/tls/ca.pem \
  pg_basebackup --host "$PLEIAD_ENDPOINT" --username replicator --no-password --checkpoint fast \
  --format tar --compress client-gzip:1 --wal-method stream --no-manifest --pgdata "$parts"
cat "$parts/pg_wal.tar.gz" >>"$parts/base.tar.gz"
mv "$parts/base.tar.gz" "$PLEIAD_BACKUP_FILE"
