#!/bin/sh
. scripts/state.sh
serves || { echo "Kafka does not serve on this node" >&2 && exit 1; }

echo "$PLEIAD_ROSTER" | while read -r name address _; do
  echo " $detail " | grep -qF " $address " || echo "$name"
done
