#!/bin/sh
# Makes this node the only member of etcd. It takes the node's name, its peer URL and the URL of its API server.
# Unlike --force-new-cluster, a restore gives etcd a new identity, which shuts out former members. It also raises
# the revision, so that clients discard the changes that this node has missed.
set -e
manifest=/etc/kubernetes/manifests/etcd.yaml parked=/etc/kubernetes/etcd.yaml.parked node=$1 api=$3
if [ -e /etc/etcd/etcd.env ]; then
  data=$(sed -n 's/^ETCD_DATA_DIR=//p' /etc/etcd/etcd.env)
  stop() { systemctl stop etcd.service; }
  start() { systemctl start etcd.service; }
  serves() { etcdctl --endpoints https://127.0.0.1:2379 --cacert /etc/etcd/ca.crt --cert /etc/etcd/admin.crt --key /etc/etcd/admin.key endpoint health; }
else
  data=/var/lib/etcd
  # A kubelet that has not heard from the API since its start removes no pod, so the runtime must end etcd.
  stop() {
    [ ! -e $manifest ] || mv $manifest $parked
    systemctl stop kubelet.service
    systemctl start containerd.service
    while running=$(crictl ps --quiet --label "io.kubernetes.pod.name=etcd-$node") || exit && [ -n "$running" ]; do
      echo "$running" | xargs crictl stop --timeout 10
    done
  }
  # The kubelet would wait for minutes before it starts the programs that have failed without etcd.
  start() { mv $parked $manifest && systemctl restart kubelet.service; }
  serves() { kubectl --kubeconfig /etc/kubernetes/admin.conf --server "$api" --request-timeout 5s get --raw /readyz; }
fi

stop
[ -d "$data/member" ] || mv "$data/former" "$data/member" # an earlier run was interrupted
rm -rf "$data/former" "$data/revived"
etcdutl snapshot restore "$data/member/snap/db" --skip-hash-check --data-dir "$data/revived" --name "$1" --initial-cluster "$1=$2" \
  --initial-advertise-peer-urls "$2" --initial-cluster-token "$(date +%s)" --bump-revision 1000000000 --mark-compacted
chown -R --reference "$data/member" "$data/revived"
mv "$data/member" "$data/former"
mv "$data/revived/member" "$data/member"
start
deadline=$(($(date +%s) + 600))
until answer=$(serves 2>&1); do
  [ "$(date +%s)" -lt $deadline ] || { echo "the node does not serve with its new etcd: $answer" >&2 && exit 1; }
  sleep 1
done
rm -rf "$data/former" "$data/revived"
