#!/bin/sh
# Reads the join request from standard input, because docker itself would need the token as an argument.
set -e
state() { docker info --format '{{.Swarm.LocalNodeState}}'; }
was=$(state)
case $was in
  active) exit 0 ;;
  error) docker swarm leave --force >/dev/null ;;
esac
[ "$was" = pending ] || curl --silent --show-error --fail-with-body --max-time 60 --unix-socket /run/docker.sock \
  --header 'Content-Type: application/json' --data @- http://docker/swarm/join
for _ in $(seq 60); do
  [ "$(state)" != active ] || exit 0
  sleep 1
done
docker info --format '{{.Swarm.Error}}' >&2
exit 1
