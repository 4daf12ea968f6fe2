#!/bin/sh
# Creates the swarm. It takes the node's address, the range for overlay networks, their prefix
# length, and the node's availability. It must not print the token.
set -e
state=$(docker info --format '{{.Swarm.LocalNodeState}}')
case $state in
  active) exit 0 ;;
  error) docker swarm leave --force ;;
esac
docker swarm init --advertise-addr "$1" --listen-addr "$1" --data-path-addr "$1" \
  --default-addr-pool "$2" --default-addr-pool-mask-length "$3" --availability "$4" >/dev/null
