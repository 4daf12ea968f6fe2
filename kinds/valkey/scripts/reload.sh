#!/bin/sh
. scripts/common.sh
valkey 127.0.0.1 config set tls-cert-file /etc/valkey/tls/cert.pem
[ "$PLEIAD_ROLE" = server ] || exit 0
# A cluster that shrinks needs fewer replicas at once. One that grows needs more only when it is complete.
[ "$(valkey 127.0.0.1 config get min-replicas-to-write | tail -n 1)" -le "$(cat /etc/valkey/min-replicas)" ] || require_replicas 127.0.0.1
await sentinel 127.0.0.1 set main quorum "$(cat /etc/valkey/quorum)"
systemctl restart sentinel.service # it reads its certificate only when it starts
