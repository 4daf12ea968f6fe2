#!/bin/sh
# Loads the firewall of a node that shares its network with an operator's own machine, and adapts it to that machine.
# "once" loads it, and "watch" loads it again whenever the machine's ports or interfaces have changed.
set -eu
dir=/etc/pleiad-firewall
interfaces=/etc/pleiad/machine-interfaces

# The node sees only its own processes, so a socket without one is the machine's.
listening() {
  sockets=$(ss --no-header --listening --numeric --processes "--$1")
  echo "$sockets" | awk 'NF && !/users:/ && $4 !~ /^(127\.|\[::1\])/ { sub(/.*:/, "", $4); print $4 }' | sort -u
}

# A socket that the node opens during a listing has no process yet, so a port must be in two.
ports() {
  first=$(listening "$1") second=$(listening "$1")
  printf '%s\n' "$first" "$second" | sort | uniq -d | awk 'NF { printf ", %s", $1 }'
}

definitions() {
  others=$(grep -Esx '[[:alnum:]_.:+=@-]{1,15}' "$interfaces" | awk '{ printf ", \"%s\"", $1 }')
  echo "redefine outside = { \$first$others }"
  echo "define machine_tcp = { 0$(ports tcp) }"
  echo "define machine_udp = { 0$(ports udp) }"
}

load() {
  { echo "$1"; cat "$dir/rules"; } | flock "$dir" sh "$dir/load" "$(cat "$dir/address")"
}

loaded=$(definitions)
load "$loaded"
while [ "$1" = watch ] && sleep 5; do
  present=$(definitions)
  [ "$present" = "$loaded" ] || load "$present"
  loaded=$present
done
