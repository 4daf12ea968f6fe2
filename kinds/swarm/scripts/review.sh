#!/bin/sh
set -e
nodes=$(timeout 6 docker node ls --format '{{.Hostname}} {{.Availability}} {{.ManagerStatus}}')
for name in $(echo "$nodes" | awk 'NF == 3 { print $1 }'); do
  if echo "$PLEIAD_ROSTER" | grep -q "^$name .* worker$"; then
    echo "$name was promoted, and Pleiad does not count its vote; run 'docker node demote $name', and add managers with 'pleiad cluster resize CLUSTER --control-plane COUNT'"
  fi
done
if [ "$PLEIAD_WORKER_COUNT" != 0 ] && ! echo "$nodes" | grep -q ' Active'; then
  echo "no node takes tasks; run 'docker node update --availability active NODE'"
fi
networks=$(curl --silent --show-error --fail --max-time 6 --unix-socket /run/docker.sock http://docker/networks)
case $networks in
  *'"Ingress":true'*) ;;
  *) echo "the ingress network is missing, so services cannot use the routing mesh; run 'docker network create --driver overlay --ingress ingress'" ;;
esac
