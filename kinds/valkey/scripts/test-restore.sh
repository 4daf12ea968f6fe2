#!/bin/sh
# Loads a backup into a server of its own, which verifies its checksum, and looks for the mark of backup.sh.
set -e
work=$PLEIAD_SCRATCH/work

restored() { valkey-cli -e -s "$work/socket" "$@" 2>&1; }
has_memory() { awk '/^MemTotal/ { total = $2 } /^MemAvailable/ { exit $2 < total / 8 }' /proc/meminfo; }
fail() { echo "$1" >&2 && exit 1; }

install -d -o valkey -m 700 "$work"
install -o valkey -m 600 /dev/null "$work/dump.rdb"
pleiad-agent backup "$PLEIAD_BACKUP_ID" >"$work/dump.rdb"

setpriv --reuid valkey --regid valkey --clear-groups \
  valkey-server --port 0 --unixsocket "$work/socket" --dir "$work" --save '' --databases 10000 >"$work/log" 2>&1 &
until restored dbsize >/dev/null; do
  has_memory || { echo "the node has too little free memory for a second copy of the data" && exit 75; }
  kill -0 $! 2>/dev/null || fail "Valkey cannot load it: $(sed -n 's/^.* # //p' "$work/log" | tail -n 2 | paste -sd ' ')"
  sleep 0.1
done

if grep -qxF "$PLEIAD_MARK" /run/valkey-mark; then
  [ "$(restored fcall_ro pleiad_mark 0)" = "$PLEIAD_MARK" ] || fail "the restored data does not have the mark of its backup"
fi
