#!/bin/sh
# Takes pairs of a path and a percentage, and prints each path that is at least that full. It rounds
# the use down to steps of five, because each new output is a write to the server's store.
. scripts/measure.sh
while [ $# -gt 0 ]; do
  measure "$1" "$(quota_of "$1")" || exit
  [ "$percent" -lt "$2" ] || echo "$1 $(($2 + (percent - $2) / 5 * 5))"
  shift 2
done
