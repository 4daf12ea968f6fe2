#!/bin/sh
# Makes this node the primary, and its sentinel the only one.
. scripts/common.sh
[ ! -e /data/empty ] || { echo "this node has no complete copy of the data" >&2 && exit 1; }
config=/var/lib/valkey/sentinel.conf

# The higher epoch overrules a sentinel that returns.
systemctl stop sentinel.service
epoch=$(awk '$2 == "current-epoch" { epoch = $3 } END { print epoch + 1000000 }' $config)
sed -i -E "/^sentinel (known-|current-epoch|config-epoch)/d; s/^(sentinel monitor main) [^ ]+/\1 $PLEIAD_ADDRESS/" $config
printf 'sentinel current-epoch %s\nsentinel config-epoch main %s\n' "$epoch" "$epoch" >>$config

systemctl start valkey.service
until valkey 127.0.0.1 replicaof no one; do sleep 1; done
valkey 127.0.0.1 config set min-replicas-to-write 0
valkey 127.0.0.1 config rewrite
for replica in $PLEIAD_REPLICA_MEMBERS; do # one that is down gets the remedy rejoin
  if valkey "$replica" replicaof "$PLEIAD_ADDRESS" 6379; then valkey "$replica" config rewrite; fi
done
systemctl start sentinel.service
await primary 127.0.0.1
