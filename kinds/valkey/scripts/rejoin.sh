#!/bin/sh
# No sentinel redirects a replica that it has forgotten, or whose only server was replaced.
. scripts/join.sh
valkey 127.0.0.1 replicaof "$address" 6379
valkey 127.0.0.1 config rewrite
