#!/bin/sh
# Restarts the kubelet, whose pods keep running, and waits until it has reached the API. It takes the name of the
# node, the file for a certificate and its key on standard input, if there are any, and the link that the kubelet follows.
set -e
umask 077
node=$1 file=$2 link=$3

cat >"$file.new"
if [ -s "$file.new" ]; then
  mv "$file.new" "$file"
  ln -sfn "$file" "$link"
fi
rm -f "$file.new"

renewed() {
  kubectl --kubeconfig /etc/kubernetes/kubelet.conf --cache-dir /run/kubectl --request-timeout 10s \
    --namespace kube-node-lease get lease "$node" --output 'jsonpath={.spec.renewTime}'
}

systemctl restart kubelet.service
! systemctl is-active --quiet network-policy.service || systemctl restart network-policy.service
before=$(renewed)

# Only the kubelet renews its lease, every ten seconds.
for _ in $(seq 60); do
  sleep 2
  now=$(renewed) || continue
  [ "$now" = "$before" ] || exit 0
done
echo "the kubelet does not reach the API with its keys" >&2
exit 1
