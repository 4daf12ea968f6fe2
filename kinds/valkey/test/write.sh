#!/bin/sh
# Replication is asynchronous, so a write is safe once WAIT has seen it on all replicas.
set -e
cli() { timeout 10 valkey-cli -u "$VALKEY_URL" --cacert "$VALKEY_CA" --cert "$VALKEY_CERT" --key "$VALKEY_KEY" "$@"; }
replicas=$(cli info replication | grep -c state=online || true)
answer=$(printf 'set %s %s\nwait %s 0\n' "$1" "$2" "$replicas" | cli | xargs)
[ "${answer% *}" = OK ] && [ "${answer#* }" -ge "$replicas" ] && exit
echo "$answer" >&2
exit 1
