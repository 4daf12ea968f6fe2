#!/bin/sh
. scripts/common.sh
# A server that is down reads its files when it starts.
running() { grep -qsx valkey-server "/proc/$(systemctl show --property MainPID --value valkey.service)/comm"; }
reread() { ! running || { valkey 127.0.0.1 config set tls-cert-file /etc/valkey/tls/cert.pem && load_users; }; }
await reread
[ "$PLEIAD_ROLE" = server ] || exit 0

systemctl try-reload-or-restart haproxy.service
cmp -s /etc/valkey/tls/cert.pem /var/lib/valkey/sentinel.pem || systemctl restart sentinel.service
await sentinel 127.0.0.1 set main quorum "$(cat /etc/valkey/quorum)"
# A cluster that shrinks needs fewer replicas at once. One that grows needs more only when it is complete.
required=$(awk '$1 == "min-replicas-to-write" { print $2 }' /var/lib/valkey/valkey.conf)
[ "${required:-0}" -le "$(cat /etc/valkey/min-replicas)" ] || require_replicas 127.0.0.1
