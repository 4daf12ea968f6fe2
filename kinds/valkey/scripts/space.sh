#!/bin/sh
# On a full disk, users can only delete. That frees space once the log has been rewritten.
. scripts/common.sh
if [ "$1" = normal ]; then
  rm -f /run/valkey-full
  load_users
  exit
fi
touch /run/valkey-full
restrict_writers
reports 127.0.0.1 aof_rewrite_in_progress:1 || valkey 127.0.0.1 bgrewriteaof
