#!/bin/sh
. scripts/common.sh
valkey 127.0.0.1 config set tls-cert-file /etc/valkey/tls/cert.pem
[ "$PLEIAD_ROLE" = server ] || exit 0
await sentinel 127.0.0.1 set main quorum "$(cat /etc/valkey/quorum)"
systemctl restart sentinel.service # it reads its certificate only when it starts
