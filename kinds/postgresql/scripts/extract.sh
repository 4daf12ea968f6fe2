#!/bin/bash
# These functions put the files of a backup into the folder $new, which is in $work.
# shellcheck disable=SC2154 # unpack.sh and test-restore.sh set the variables

# extract ID FOLDER also reads the backups of images without a change log: gzip, with the log in
# pg_wal or at the top of a second archive.
extract() {
  install -d -o postgres -g postgres -m 700 "$2"
  pleiad-agent backup "$1" 2>"$work/refusal" | zstd --decompress --stdout |
    as_postgres tar --extract --directory "$2" --ignore-zeros --transform 's,^([0-9A-F]{8}|archive_status),pg_wal/&,x' ||
    { cat "$work/refusal" >&2 && exit 1; } # last, because it explains the others' errors
}

# pg_combinebackup opens the sources of a file before it creates the file. Deleting them then saves
# the room for a further copy of the database.
combine() {
  mv "$new" "$work/increment"
  extract "$PLEIAD_BACKUP_BASE" "$work/full"
  as_postgres "$bin/pg_combinebackup" --no-manifest --no-sync --output "$new" "$work/full" "$work/increment" &
  while kill -0 $! 2>/dev/null; do
    find "$new/base" -type f -printf "$work/full/base/%P\n$work/increment/base/%P\n" 2>/dev/null | xargs rm -f || true
    sleep 0.2
  done
  wait $!
  rm -r "$work/full" "$work/increment"
}

fetch() {
  rm -rf "$work"
  install -d -o postgres -g postgres -m 700 "$work"
  extract "$PLEIAD_BACKUP_ID" "$new"
  bin=/usr/lib/postgresql/$(<"$new/PG_VERSION")/bin
  if grep -q '^INCREMENTAL FROM' "$new/backup_label"; then combine; fi
  rm -f "$new/patroni.dynamic.json" "$new/backup_manifest"
}
