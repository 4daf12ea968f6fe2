#!/bin/sh
# Both programs have taken over their files, so they get new settings as commands.
. scripts/common.sh
set -- maxmemory "$PLEIAD_SETTING_MAX_MEMORY" maxmemory-policy "$PLEIAD_SETTING_EVICTION_POLICY"
while read -r word; do set -- "$@" "$word"; done </etc/valkey/parameters

valkey 127.0.0.1 config set "$@" # all or nothing
valkey 127.0.0.1 config rewrite
[ "$PLEIAD_ROLE" = server ] || exit 0
require_replicas 127.0.0.1
sentinel 127.0.0.1 set main down-after-milliseconds "${PLEIAD_SETTING_FAILOVER_SECONDS}000"
