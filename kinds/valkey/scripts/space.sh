#!/bin/sh
# On a full disk, users can only delete. That frees space once the log has been rewritten.
. scripts/common.sh
if [ "$1" = normal ]; then
  valkey 127.0.0.1 acl setuser writer +@all -@admin -migrate -publish
  valkey 127.0.0.1 config rewrite # a sentinel may have saved the restriction
  rm -f /run/valkey-full
  exit
fi
touch /run/valkey-full
valkey 127.0.0.1 acl setuser writer -@write +del +unlink +flushdb +flushall
reports 127.0.0.1 aof_rewrite_in_progress:1 || valkey 127.0.0.1 bgrewriteaof
