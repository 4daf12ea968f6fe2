#!/bin/sh
# While Patroni counts the subject among the standbys, the others cannot rule out that it has a newer
# commit, and would not take over. Only a primary updates that list, so this gives up after a while.
. scripts/common.sh
for _ in $(seq 30); do
  etcdctl --command-timeout 2s get --print-value-only /service/main/sync |
    jq -r '.sync_standby // "" | split(",")[]' | grep -qxF "$PLEIAD_SUBJECT_NAME" || break
  sleep 1
done
