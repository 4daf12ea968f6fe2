#!/bin/sh
set -e
install -o valkey -m 600 /dev/null /data/restored.rdb
pleiad-agent backup "$PLEIAD_BACKUP_ID" >/data/restored.rdb || { rm /data/restored.rdb && exit 1; }
sync /data/restored.rdb
