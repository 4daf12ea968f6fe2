#!/bin/bash
# Loads an RDB file, or a snapshot of another server. A file that a server cannot load would end it, so another one tries first.
. scripts/common.sh
. scripts/trial.sh
set -o pipefail
work=/data/.pleiad/import server=

request=$(cat)
field() { jq -r "$1 // empty" <<<"$request"; }
setting() { valkey 127.0.0.1 config get "$1" | tail -n 1; }
check_empty() { ! reports 127.0.0.1 'db[0-9]+:' || fail "the cluster is not empty; delete its keys with FLUSHALL, or import into a new cluster"; }

copy_source() {
  options=(-h "$(field .host)" -p "$(field '.port // 6379')")
  case $(field .scheme) in
    redis | valkey) ;;
    rediss | valkeys) options+=(--tls --sni "$(field .host)" --cacert /etc/ssl/certs/ca-certificates.crt) ;;
    *) fail "the URL must have the form redis://USER@HOST:PORT, or start with rediss:// for TLS; correct it" ;;
  esac
  [ -z "$(field .user)" ] || options+=(--user "$(field .user)")

  unset VALKEYCLI_AUTH
  [ -z "$(field .password)" ] || { VALKEYCLI_AUTH=$(field .password) && export VALKEYCLI_AUTH; }
  setpriv --reuid nobody --regid nogroup --clear-groups valkey-cli -e -t 15 "${options[@]}" --rdb - 2>"$work/log" ||
    fail "cannot copy the source: $(grep -m 1 -iE 'fail|error|could not' "$work/log"); if it does not allow SYNC, import an RDB file of it"
}

[ -z "$(field .follow)$(field .database)" ] || fail "Valkey imports all databases, and follows no server; omit --database and --follow"
check_empty

trap '[ -z "$server" ] || kill -KILL $server 2>/dev/null || true; rm -rf $work' EXIT
rm -rf $work
prepare_trial
if [ -n "$(field .file)" ]; then
  pleiad-agent backup "$(field .file)" | gzip --decompress --stdout --force >$work/dump.rdb
else
  (copy_source) >$work/dump.rdb
fi

start_trial "$(setting databases)" || fail "the data does not fit into the memory of a node; choose a larger flavor"
needed=$(trial info memory | sed -n 's/^used_memory:\([0-9]*\).*/\1/p')
((needed < $(setting maxmemory))) || fail "the data takes $((needed >> 20)) MB, which is more than maxMemory; raise that setting"
trial shutdown nosave >/dev/null || true
wait

if [ -n "$(field .check)" ]; then
  [ -n "$(field .file)" ] || echo "users, parameters, and the writes after the start of the import are left out"
  exit
fi

check_empty
mv $work/dump.rdb /data/restored.rdb
(
  . scripts/restore.sh
) >&2
