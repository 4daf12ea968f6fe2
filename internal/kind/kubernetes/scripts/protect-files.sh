#!/bin/sh
# Gives the kubelet's files and etcd's directory the modes and the owner that the CIS benchmark asks for.
set -e

for file in /etc/systemd/system/kubelet.service.d/10-kubeadm.conf /var/lib/kubelet/config.yaml; do
  [ ! -e $file ] || chmod 600 $file
done

# The user has no processes. Etcd's pod runs as root, and so still has access.
if [ -e /etc/kubernetes/manifests/etcd.yaml ]; then
  id etcd >/dev/null 2>&1 || useradd --system --user-group --no-create-home --home-dir /var/lib/etcd --shell /usr/sbin/nologin etcd
  chown etcd:etcd /var/lib/etcd
  chmod 700 /var/lib/etcd
fi
