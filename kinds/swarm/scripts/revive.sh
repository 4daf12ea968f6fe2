#!/bin/sh
# Makes this node the only manager.
set -e
case $(docker info --format '{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}') in
  "active true") ;;
  locked*)
    echo "the manager is locked; run 'docker swarm unlock' with DOCKER_HOST=tcp://$PLEIAD_ADDRESS:2376" >&2
    exit 1
    ;;
  *)
    # An Engine that has failed to start its swarm takes itself for a worker. Without this file it does not try.
    ls /var/lib/docker/swarm/raft/wal*/*.wal >/dev/null || { echo "this node does not have the swarm's state" >&2 && exit 1; }
    rm -f /var/lib/docker/swarm/docker-state.json
    systemctl restart docker.service
    ;;
esac
docker swarm init --force-new-cluster --advertise-addr "$PLEIAD_ADDRESS" --listen-addr "$PLEIAD_ADDRESS" --data-path-addr "$PLEIAD_ADDRESS" >/dev/null
until docker node ls >/dev/null; do sleep 1; done

# The swarm would refuse to demote the others, because Raft no longer knows them.
docker node ls --filter role=manager --format '{{if not .Self}}{{.ID}}{{end}}' | xargs --no-run-if-empty docker node rm --force
