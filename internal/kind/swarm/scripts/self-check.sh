#!/bin/sh
# Prints what is wrong with this node, and nothing if all is well. It takes the node's role, and a
# unit that must run, if any.
look() {
  state=$(timeout 4 docker info --format '{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}' 2>/dev/null) || state=
  case "$1 $state" in
    "manager active true") timeout 2 docker node ls --quiet >/dev/null 2>&1 || { echo no-quorum && return; } ;;
    "manager active false") echo demoted && return ;;
    *" active "*) ;;
    *" inactive "* | *" error "*) echo left && return ;;
    *" locked "*) echo locked && return ;;
    *" pending "*) echo pending && return ;;
    *) echo engine && return ;;
  esac
  [ -z "$2" ] || systemctl is-active --quiet "$2" || echo address
}

# A single failure proves nothing.
[ -n "$(look "$@")" ] || exit 0
sleep 4
look "$@"
