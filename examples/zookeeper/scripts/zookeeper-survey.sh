#!/bin/sh
. scripts/zookeeper.sh
echo "$PLEIAD_ROSTER" | {
  while read -r name address _; do serves "$address" || echo "$name" & done
  wait
} | sort
