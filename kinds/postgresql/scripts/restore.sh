#!/bin/sh
# Makes this node the primary of the database that unpack.sh has built.
. scripts/common.sh
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh
. scripts/handover.sh
. scripts/history.sh
new=/data/restored aside=/data/.pleiad/damaged
# This file says that the node was the last primary, in case the script runs again.
was_last=/var/lib/pleiad/last-primary

has_change_log() { ! pleiad-agent changes has no-such-file; }

# Only the primary has every commit, so this node becomes that before the writes stop.
become_last_primary() {
  primary name >/dev/null && await switched_to "$PLEIAD_NAME" && await patroni /primary || return 0
  as_postgres "$bin/psql" --no-psqlrc --quiet --command CHECKPOINT || true # keeps the shutdown short
  echo "$PLEIAD_RESTORE_ID" >$was_last
}

# end_history saves every commit, so that a restore can undo this one. It sets saved.
end_history() {
  saved=true
  if has_change_log; then
    become_last_primary
    stop_databases
    grep -qsxF "$PLEIAD_RESTORE_ID" $was_last && as_postgres /usr/local/sbin/save-last-changes || saved=false
  else
    stop_databases
  fi
  await pleiad-agent changes close
}

# set_aside keeps the old database until the next backup, or for good if it has unsaved commits.
set_aside() {
  [ -d $data ] || return 0
  mkdir -p $aside
  if [ $saved = false ]; then
    mv $data "$aside/$(date --utc +%Y%m%d-%H%M%S)"
  elif [ "$(du --summarize --block-size 1M /data | cut -f 1)" -le "$(cat /etc/patroni/room-mb)" ]; then
    mv --backup=numbered --no-target-directory $data "$aside/before-restore-$PLEIAD_RESTORE_ID"
  else
    rm -rf $data
  fi
}

cd /
await etcdctl del /recovered
if [ -d $new ]; then
  end_history
  announce_lineage $new
  set_aside
  mv $new $data
fi
[ "$(lineage_of $data)" = "$PLEIAD_RESTORE_ID" ] || { echo "the unpacked database is gone; restore the backup again" >&2 && exit 1; }

stop_databases
lead
