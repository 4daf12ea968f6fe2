#!/bin/sh
# Waits until a manager has been demoted. A node that joined after it was demoted is a manager again
# and must be demoted once more. One that is locked cannot learn that it was demoted, and one whose
# Engine has stopped has nothing to leave.
# It runs without set -e, because it must go on after a command has failed.
swarm() { docker info --format "{{.Swarm.$1}}"; }
systemctl is-active --quiet docker.service || exit 0
[ "$(swarm LocalNodeState)" != locked ] || exec docker swarm leave --force
for _ in $(seq 60); do
  docker swarm leave >/dev/null 2>&1
  [ "$(swarm LocalNodeState)" != inactive ] || exit 0
  [ "$(swarm ControlAvailable)" != true ] || docker node demote "$(swarm NodeID)" >/dev/null 2>&1
  sleep 1
done
docker swarm leave
