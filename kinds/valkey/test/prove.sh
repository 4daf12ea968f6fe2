#!/bin/sh
# The endpoint is the primary, and users cannot reconfigure it or its sentinels.
cli() { timeout 10 valkey-cli -u "$VALKEY_URL" --cacert "$VALKEY_CA" --cert "$VALKEY_CERT" --key "$VALKEY_KEY" "$@" 2>&1; }
expect() {
  want=$1 && shift
  cli "$@" | grep -q "$want" || { echo "$*: got $(cli "$@"), want $want" >&2; exit 1; }
}
expect role:master info replication
expect NOPERM config get maxmemory
expect NOPERM replicaof no one
expect NOPERM publish __sentinel__:hello test
expect '^0$' publish news test
expect PONG -u "$VALKEY_READ_URL" ping
