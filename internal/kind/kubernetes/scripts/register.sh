#!/bin/sh
# Makes the kubelet register a Node that was deleted. The new Node may get another range for its
# pods, so the pods and the network of the old range must go. The control plane keeps running.
set -e
trap 'systemctl start kubelet.service' EXIT
systemctl stop kubelet.service
for pod in $(crictl pods --quiet); do
  source=$(crictl inspectp --output go-template --template '{{index .status.annotations "kubernetes.io/config.source"}}' "$pod") || continue
  [ "$source" = file ] || crictl --timeout 30s rmp --force "$pod"
done
for link in cni0 flannel.1; do
  [ ! -e "/sys/class/net/$link" ] || ip link delete "$link"
done
rm -rf /run/flannel/subnet.env /var/lib/cni/networks/cbr0
systemctl start kubelet.service
[ -z "$CONFIGURATION" ] || kubeadm init phase mark-control-plane --config "$CONFIGURATION"
