#!/bin/sh
[ -e /data/restored.rdb ] || exit 0 # an earlier run has finished
. scripts/promote.sh
ln --force /data/restored.rdb /data/dump.rdb
valkey 127.0.0.1 debug reload nosave
# The load bypasses replication and the append-only file, so both must start again.
valkey 127.0.0.1 debug change-repl-id
valkey 127.0.0.1 client kill type replica
await valkey 127.0.0.1 bgrewriteaof
until reports 127.0.0.1 aof_rewrite_scheduled:0 && reports 127.0.0.1 aof_rewrite_in_progress:0; do sleep 1; done
reports 127.0.0.1 aof_last_bgrewrite_status:ok
rm /data/restored.rdb
