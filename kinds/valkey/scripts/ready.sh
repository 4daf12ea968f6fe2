#!/bin/sh
. scripts/common.sh
reports 127.0.0.1 loading:0
reports 127.0.0.1 'role:master|master_link_status:up'
[ "$PLEIAD_ROLE" = server ] || exit 0
[ -e /run/valkey/synced ]
primary 127.0.0.1 >/dev/null
