#!/bin/sh
# These functions load $work/dump.rdb into a server of its own, which verifies the checksum and has no port.
# shellcheck disable=SC2154 # the scripts that include this one set the variable

fail() { echo "$1" >&2 && exit 1; }
trial() { env -u VALKEYCLI_AUTH valkey-cli -e -s "$work/socket" "$@" 2>&1; }
has_memory() { awk '/^MemTotal/ { total = $2 } /^MemAvailable/ { exit $2 < total / 8 }' /proc/meminfo; }

prepare_trial() {
  install -d -o valkey -m 700 "$work"
  install -o valkey -m 600 /dev/null "$work/dump.rdb"
}

# start_trial DATABASES sets server to the id of its process. It returns 1 if the node is running out of memory.
start_trial() {
  env -u VALKEYCLI_AUTH setpriv --reuid valkey --regid valkey --clear-groups \
    valkey-server --port 0 --unixsocket "$work/socket" --dir "$work" --save '' --databases "$1" >"$work/log" 2>&1 &
  server=$!

  until trial dbsize >/dev/null; do
    has_memory || return
    kill -0 $server 2>/dev/null || fail "Valkey cannot load the file: $(sed -n '/WARNING/d; s/^.* # //p' "$work/log" | head -n 1 | tr ';' ,)"
    sleep 0.1
  done
}
