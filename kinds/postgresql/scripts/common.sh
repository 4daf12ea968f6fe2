#!/bin/sh
set -e
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh
# shellcheck source=/dev/null
. /etc/patroni/etcdctl.env

# patroni PATH [OPTION...] calls the API of this node's Patroni, and patroni_on ADDRESS that of another.
patroni() { patroni_on "$PLEIAD_ADDRESS" "$@"; }
patroni_on() {
  url=https://$1:8008$2 && shift 2
  curl --silent --show-error --fail-with-body --noproxy '*' --max-time 5 --cacert /etc/patroni/tls/ca.pem \
    --cert /etc/patroni/tls/cert.pem --key /etc/patroni/tls/key.pem "$url" "$@"
}

as_postgres() { setpriv --reuid postgres --regid postgres --init-groups "$@"; }

# sql STATEMENT runs a statement as the superuser, on a new connection.
sql() { as_postgres timeout 3 "$bin/psql" --no-psqlrc --quiet --no-align --tuples-only --command "$1"; }

accepts_clients() { grep -qs ^ready /data/postgresql/postmaster.pid && kill -0 "$(head -n 1 /data/postgresql/postmaster.pid)"; }

# recent_log prints the last half minute of what the running Patroni and its PostgreSQL have logged.
recent_log() { journalctl --quiet --since -30s --output cat "_SYSTEMD_INVOCATION_ID=$(systemctl show --property InvocationID --value patroni.service)"; }

# out_of_room succeeds if a full disk has just crashed PostgreSQL, or kept it from starting. See space.sh for the file.
out_of_room() { [ -s /run/postgresql-space-hba.conf ] && recent_log | grep -qE '(PANIC:|FATAL:|Errno).*(No space left on device|Disk quota exceeded)'; }
primary_has_room() {
  PGPASSWORD=$(cat /etc/patroni/replicator) timeout 3 "$bin/psql" --no-psqlrc --quiet --command '' \
    "host=$PLEIAD_ENDPOINT dbname=postgres user=replicator sslmode=verify-full sslrootcert=/etc/patroni/tls/ca.pem target_session_attrs=read-write"
}

# state prints "serving" on the primary and on a node that follows it, "stale" if the primary no longer
# has the changes that this node needs, and otherwise Patroni's word. Only the log shows a stale node.
state() {
  word=$(patroni /patroni | jq -r 'if .state == "running" and (.role == "primary" or .replication_state == "streaming") then "serving" else .state end')
  case $word in
    running | starting) journalctl --quiet --unit patroni.service --since -10s | grep -q 'from WAL stream: .* has already been removed' && word=stale ;;
  esac
  # A standby can fill before its primary does, and then cannot replay the deletion that would make room.
  if [ "$word" != "creating replica" ] && out_of_room && primary_has_room; then word=stale; fi
  echo "$word"
}

# recopy replaces this node's data with a copy of the primary's. Patroni refuses that without a primary.
recopy() { patroni /reinitialize --data '{"force": true}'; }

# member ADDRESS prints the id of the etcd member with that address, if there is one.
member() {
  members=$(etcdctl member list) || return
  echo "$members" | awk -F ', ' -v url="https://$1:2380" '$4 == url { print $1 }'
}

# await COMMAND... repeats a command until it succeeds, for a minute and a half. It sets output.
await() {
  deadline=$(($(date +%s) + 90))
  until output=$("$@" 2>&1); do
    [ "$(date +%s)" -lt "$deadline" ] || { echo "timed out waiting for $*: $output" >&2; return 1; }
    sleep 0.5
  done
}
