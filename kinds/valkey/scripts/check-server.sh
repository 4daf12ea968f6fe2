#!/bin/sh
. scripts/common.sh
if ! valkey 127.0.0.1 ping >/dev/null && damaged; then
  echo damaged
elif [ -e /run/valkey/yielding ]; then
  echo yielding
elif ! busy; then
  reports 127.0.0.1 'role:master|master_link_status:up'
  primary 127.0.0.1 >/dev/null
  if [ -e /run/valkey-full ] || reports 127.0.0.1 aof_last_write_status:err; then
    echo full
  fi
fi
