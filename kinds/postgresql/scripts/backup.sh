#!/bin/bash
# Writes the primary's files as one tar archive. Loading an SQL dump would run users' functions as the superuser.
# pg_basebackup cannot stream the write-ahead log into a pipe, and a busy primary would not keep it
# until the end. So pg_receivewal collects it meanwhile.
set -eo pipefail
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh
# shellcheck source=/dev/null
. /etc/patroni/etcdctl.env
. scripts/slots.sh
work=/data/backup manifests=/var/lib/pleiad/manifests

await_log() {
  until compgen -G "$1" >/dev/null; do
    kill -0 "$receiver" 2>/dev/null || { echo "pg_receivewal has failed" >&2 && return 1; }
    sleep 0.1
  done
}

# unfinished drops the two empty blocks that end a tar archive.
unfinished() { head --bytes -1024; }

write_files() {
  mkfifo copy
  tar --extract --ignore-zeros --file copy backup_manifest &
  "$bin/pg_basebackup" --no-password --checkpoint fast --format tar --wal-method none --pgdata - \
    ${base:+--incremental "$base"} | tee copy | unfinished
  wait $!
}

write_log() {
  IFS=/ read -r timeline high low < <(jq -r '."WAL-Ranges" | max_by(.Timeline) | "\(.Timeline)/\(."End-LSN")"' backup_manifest)
  segment=$((((16#$high << 32) + 16#$low - 1) >> 24))
  last=pg_wal/$(printf %08X "$timeline" $((segment >> 8)) $((segment & 255))).lz4
  await_log "$last"
  kill "$receiver"
  etcdctl put /saved/backup "$(basename "$last" .lz4)" >/dev/null || true # see report_fork
  for file in pg_wal/*.lz4; do
    [[ ! $file > $last ]] || break
    zstd --decompress --quiet --rm "$file"
    tar --create --blocking-factor 1 --remove-files "${file%.lz4}" | unfinished
  done
  find pg_wal -name '*.history' | tar --create --files-from -
}

trap 'kill $receiver 2>/dev/null || true; wait; rm -rf $work; drop_backup_slot || true' EXIT
umask 077
rm -rf $work
mkdir -p $work/pg_wal $manifests
cd $work
# Without its base's manifest, a backup is full; see extract.sh.
base=$(find $manifests -type f -name "${PLEIAD_BACKUP_BASE:-none}")
[ -z "$base" ] || touch "$base"
drop_leaked_slots
drop_backup_slot # a killed backup leaves it
"$bin/pg_receivewal" --no-password --slot $backup_slot --create-slot
"$bin/pg_receivewal" --no-password --slot $backup_slot --no-loop --status-interval 1 --compress lz4 --directory pg_wal >&2 &
receiver=$!
await_log 'pg_wal/*.partial'

{
  write_files
  write_log
} | zstd -1
[ -n "$PLEIAD_BACKUP_BASE" ] || mv backup_manifest "$manifests/$PLEIAD_BACKUP_ID"
find $manifests -type f -printf '%T@ %p\n' | sort --numeric-sort | head --lines -8 | cut -d ' ' -f 2 | xargs rm -f
rm -rf /data/.pleiad/damaged/before-restore-* /data/unconverted
