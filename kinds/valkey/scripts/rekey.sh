#!/bin/sh
# Valkey and its sentinel keep passwords in the files that they rewrite. The sentinel reads the CAs only when it starts.
. scripts/common.sh
with_password() { printf %s "$VALKEYCLI_AUTH" | valkey 127.0.0.1 -x "$@"; }

systemctl try-restart exporter.service
await with_password config set primaryauth
await valkey 127.0.0.1 config rewrite
[ "$PLEIAD_ROLE" = server ] || exit 0

# shellcheck disable=SC2046 # one or two hashes
await valkey 127.0.0.1 -p 26379 acl setuser default resetpass $(grep '^user default ' /etc/valkey/users.acl | grep -o '#[0-9a-f]*')
await with_password -p 26379 sentinel config set sentinel-pass
await with_password -p 26379 sentinel set main auth-pass
await sentinel 127.0.0.1 flushconfig

case " $* " in *" ca:"*) systemctl restart sentinel.service ;; esac
await sentinel 127.0.0.1 ckquorum main
