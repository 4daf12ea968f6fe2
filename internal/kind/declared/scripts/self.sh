#!/bin/sh
# Prints what is wrong with this node, and nothing if all is well. It takes the units that must run,
# and the kind's own script: "check" with one that prints a symptom, or "ready" with one that succeeds.
units=$1 mode=$2
shift 2
look() {
  # shellcheck disable=SC2086 # a list
  [ -z "$units" ] || systemctl is-active $units | awk -v units="$units" 'BEGIN { split(units, unit) } $1 !~ /^(active|reloading)$/ { print "stopped", unit[NR] }'
  case $mode in
    check) said=$(timeout 7 "$@" 2>/dev/null) || said=${said:-unready} ;;
    ready) timeout 7 "$@" >/dev/null 2>&1 && said= || said=unready ;;
  esac
  [ -z "$said" ] || echo "$said" | head -n 1
}

# A single failure proves nothing.
[ -n "$(look "$@")" ] || exit 0
sleep 4
look "$@"
