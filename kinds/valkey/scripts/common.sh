#!/bin/sh
set -e
# shellcheck source=/dev/null
. /usr/local/lib/valkey.sh

# sentinel HOST COMMAND... runs a command of the sentinel on HOST.
sentinel() { host=$1 && shift && valkey "$host" -p 26379 sentinel "$@"; }

# primary HOST prints the primary's address, according to the sentinel on HOST.
primary() { sentinel "$1" get-primary-addr-by-name main | head -n 1 | grep .; }

# busy prints what this node is loading or copying and how far it is, and fails if it does neither.
busy() {
  valkey 127.0.0.1 info persistence replication | tr -d '\r' |
    sed -n 's/^loading_loaded_bytes:/loading /p; s/^master_sync_read_bytes:/copying /p' | grep -m 1 .
}

# require_replicas HOST sets the number of replicas without which a primary refuses writes.
require_replicas() { valkey "$1" config set min-replicas-to-write "$(cat /etc/valkey/min-replicas)" && valkey "$1" config rewrite; }

# load_users reads users.acl, and disconnects the users that are no longer in it.
load_users() { valkey 127.0.0.1 acl load && { [ ! -e /run/valkey-full ] || restrict_writers; }; }

restrict_writers() {
  awk '/ -migrate / { print "acl setuser", $2, "-@write +del +unlink +flushdb +flushall" }' /etc/valkey/users.acl | valkey 127.0.0.1
}

# knows HOST KIND ADDRESS succeeds if the sentinel on HOST has the address among its replicas or sentinels.
knows() { sentinel "$1" "$2" main | grep -qxF "$3"; }

# await COMMAND... repeats a command until it succeeds, for about a minute.
await() {
  for _ in $(seq 200); do
    if "$@" >/dev/null 2>&1; then return; fi
    sleep 0.3
  done
  echo "timed out waiting for: $*" >&2
  return 1
}
