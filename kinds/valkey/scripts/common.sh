#!/bin/sh
set -e
VALKEYCLI_AUTH=$(cat /etc/valkey/password)
export VALKEYCLI_AUTH

# valkey HOST COMMAND... and sentinel HOST COMMAND... run a command as the administrator.
valkey() { valkey-cli -e -t 2 --tls --cacert /etc/valkey/tls/ca.pem --cert /etc/valkey/tls/cert.pem --key /etc/valkey/tls/key.pem -h "$@"; }
sentinel() { host=$1 && shift && valkey "$host" -p 26379 sentinel "$@"; }

# primary HOST prints the primary's address, according to the sentinel on HOST.
primary() { sentinel "$1" get-primary-addr-by-name main | head -n 1 | grep .; }

# reports HOST PATTERN succeeds if a line of the server's INFO matches.
reports() { valkey "$1" info replication persistence | grep -qE "^($2)"; }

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
