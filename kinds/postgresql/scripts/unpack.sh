#!/bin/bash
# Builds the restored database next to the running one.
. scripts/common.sh
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh
. scripts/replay.sh
set -o pipefail
work=/data/unpacking new=/data/unpacking/new

# extract ID FOLDER also reads the backups of images without a change log: gzip, with the log in
# pg_wal or at the top of a second archive.
extract() {
  install -d -o postgres -g postgres -m 700 "$2"
  pleiad-agent backup "$1" | zstd --decompress --stdout |
    as_postgres tar --extract --directory "$2" --ignore-zeros --transform 's,^([0-9A-F]{8}|archive_status),pg_wal/&,x'
}

# pg_combinebackup opens the sources of a file before it creates the file. Deleting them then saves
# the room for a further copy of the database.
combine() {
  mv $new $work/increment
  extract "$PLEIAD_BACKUP_BASE" $work/full
  as_postgres $bin/pg_combinebackup --no-manifest --no-sync --output $new $work/full $work/increment &
  while kill -0 $! 2>/dev/null; do
    find $new/base -type f -printf "$work/full/base/%P\n$work/increment/base/%P\n" 2>/dev/null | xargs rm -f || true
    sleep 0.2
  done
  wait $!
  rm -r $work/full $work/increment
}

fetch() {
  rm -rf $work
  install -d -o postgres -g postgres -m 700 $work
  extract "$PLEIAD_BACKUP_ID" $new
  if grep -q '^INCREMENTAL FROM' $new/backup_label; then combine; fi
  rm -f $new/patroni.dynamic.json $new/backup_manifest
}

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
