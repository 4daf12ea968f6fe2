#!/bin/sh
# The Engine reads its certificate and the CAs only when it starts.
set -e
started=$(date --date "$(systemctl show --property ExecMainStartTimestamp --value docker.service)" +%s)
[ -n "$(find /etc/docker/tls -type f -newermt "@$started")" ] || exit 0

if grep -qs ENCRYPTED /var/lib/docker/swarm/certificates/swarm-node.key; then
  echo "a restart would lock this manager; run 'pleiad node restart $PLEIAD_NAME --no-wait', and then 'docker swarm unlock'" >&2
  exit 1
fi
systemctl restart docker.service
