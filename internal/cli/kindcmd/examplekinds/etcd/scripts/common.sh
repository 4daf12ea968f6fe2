#!/bin/sh
# What all scripts share. Pleiad supplies retry.sh.
set -e
# shellcheck source=/dev/null
. scripts/pleiad/retry.sh

export ETCDCTL_ENDPOINTS=https://localhost:2379
export ETCDCTL_CACERT=/etc/etcd/tls/ca.pem ETCDCTL_CERT=/etc/etcd/tls/cert.pem ETCDCTL_KEY=/etc/etcd/tls/key.pem

# member ADDRESS prints "ID, STATE, NAME, PEER URL, CLIENT URL, IS LEARNER", or nothing for a stranger.
member() {
  list=$(retry 30 etcdctl member list) || return
  echo "$list" | grep -F "//$1:2380" || true
}

# start_with VARIABLE=VALUE... starts etcd with settings that must not apply to later starts.
start_with() {
  trap 'rm -f /run/etcd-start.env' EXIT
  printf '%s\n' "$@" >/run/etcd-start.env
  systemctl restart etcd.service
}
