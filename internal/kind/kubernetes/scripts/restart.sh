#!/bin/sh
# Starts the services of a node again. Its pods keep running. It takes further units to start.
set -e
crictl --timeout 5s version >/dev/null 2>&1 || systemctl restart containerd.service
for unit; do
  systemctl start "$unit"
done
if [ -n "$CONFIGURATION" ]; then
  for component in apiserver controller-manager scheduler; do
    [ -s "/etc/kubernetes/manifests/kube-$component.yaml" ] || kubeadm init phase control-plane "$component" --config "$CONFIGURATION"
  done
fi
systemctl restart kubelet.service
