#!/bin/sh
# Replaces the static pods whose keys differ from $KEYS, or for etcd from $ETCD_KEYS, and waits until they serve.
# A pod has its keys' stages in the variable PLEIAD_KEYS, so a second run restarts nothing.
set -e
etcd=/etc/kubernetes/manifests/etcd.yaml
deadline=$(($(date +%s) + 400))

# has PROGRAM KEYS
has() {
  for pid in $(pidof "$1"); do
    ! tr '\0' '\n' 2>/dev/null <"/proc/$pid/environ" | grep -qxF "PLEIAD_KEYS=$2" || return 0
  done
  return 1
}

# await PROGRAM COMMAND...
await() {
  program=$1
  shift
  until "$@"; do
    [ "$(date +%s)" -lt $deadline ] || { echo "$program does not serve with its keys" >&2 && exit 1; }
    sleep 1
  done
}

answers() {
  printf 'GET %s HTTP/1.0\r\n\r\n' "$2" | timeout 10 openssl s_client -quiet -connect "127.0.0.1:$1" 2>/dev/null | head -n 1 | grep -q ' 200 '
}

etcd_answers() { timeout 10 busybox wget -q -Y off -O /dev/null http://127.0.0.1:2381/readyz 2>/dev/null; }

# Another node has the API's address before this API server stops.
if [ "$HAS_PEERS" = true ] && ! has kube-apiserver "$KEYS"; then
  systemctl try-restart keepalived.service
  sleep 1
fi
systemctl try-restart pleiad-keys.service 2>/dev/null || true # older nodes have none

running=$(crictl ps --quiet --label "io.kubernetes.pod.name=kube-apiserver-$(uname -n)")
has kube-apiserver "$KEYS" && running=
kubeadm init phase control-plane all --config "$CONFIGURATION"
# The old API server accepts no more requests, but would wait half a minute for its watches to end.
[ -z "$running" ] || crictl stop --timeout 3 "$running" || true

if [ -n "$ETCD_KEYS" ] && [ -e $etcd ]; then
  sed -e '/^    env: \[{name: PLEIAD_KEYS,/d' -e "s/^    name: etcd\$/&\n    env: [{name: PLEIAD_KEYS, value: \"$ETCD_KEYS\"}]/" \
    $etcd >/etc/kubernetes/etcd.new
  chmod 600 /etc/kubernetes/etcd.new
  mv /etc/kubernetes/etcd.new $etcd
  await etcd has etcd "$ETCD_KEYS"
  await etcd etcd_answers
fi

for name in kube-apiserver kube-controller-manager kube-scheduler; do
  await $name has $name "$KEYS"
done
await kube-apiserver answers 6443 /readyz
await kube-controller-manager answers 10257 /healthz
await kube-scheduler answers 10259 /healthz
