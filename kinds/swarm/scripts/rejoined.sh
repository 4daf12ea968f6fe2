#!/bin/sh
# Succeeds when a node has rejoined its swarm, if it has one, and a manager has a quorum.
# It runs without set -e, because it must go on after a command has failed.
[ -e /etc/docker/daemon.json ] || exit 0
state=$(docker info --format '{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}') || exit 1
case $state in
  "inactive "*|"active false") exit 0 ;;
  "active true") docker node ls --quiet >/dev/null; exit ;;
esac
echo "the node is $state" >&2
exit 1
