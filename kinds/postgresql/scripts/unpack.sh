#!/bin/bash
# Builds the restored database next to the running one.
. scripts/common.sh
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh
. scripts/extract.sh
. scripts/replay.sh
set -o pipefail
work=/data/unpacking new=/data/unpacking/new

trap 'stop_replay immediate 2>/dev/null || true; rm -rf $work' EXIT
cd /
rm -rf /data/restored
fetch
case $PLEIAD_RESTORE_TIME in
  "") replay || fail_replay ;;
  latest) replay_changes ;;
  *)
    replay_changes --recovery_target_time="${PLEIAD_RESTORE_TIME%Z}+00"
    start=$(start_of_drop)
    if [ -n "$start" ]; then
      stop_replay immediate
      fetch
      replay_changes --recovery_target_lsn="$start" --recovery_target_inclusive=off
    fi
    ;;
esac
# A restored subscription would miss changes, or take them from the original cluster.
query 'UPDATE pg_catalog.pg_subscription SET subenabled = false'
end_replay
mv $new /data/restored
sync --file-system /data
