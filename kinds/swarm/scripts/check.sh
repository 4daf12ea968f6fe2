#!/bin/sh
# Takes the node's role, and prints what is wrong with the node.
state=$(timeout 4 docker info --format '{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}' 2>/dev/null) || state=
case "$1 $state" in
  "manager active true") timeout 2 docker node ls --quiet >/dev/null 2>&1 || echo no-quorum ;;
  "manager active false") echo demoted ;;
  "manager error "*) echo broken ;;
  *" active "*) ;;
  *" inactive "* | *" error "*) echo left ;;
  *" locked "*) echo locked ;;
  *" pending "*) echo pending ;;
  *) echo engine ;;
esac
