#!/bin/sh
# Puts back what essentials.sh has listed in $MISSING. Standard input has a kubeconfig of the group
# system:masters, which needs no role binding. It takes kubeadm's configuration and the cluster's URL.
set -e
configuration=$1 endpoint=$2
export KUBECONFIG=/run/pleiad-essentials.conf
trap 'rm -f $KUBECONFIG' EXIT
(umask 077 && cat >$KUBECONFIG)
kube() { kubectl --cache-dir /run/kubectl --request-timeout 20s "$@"; }

create_roles() {
  copies=$(printf '%s\n' "$MISSING" ClusterRole/cluster-admin | while read -r name; do
    [ ! -f "$ROLES/$name" ] || { cat "$ROLES/$name" && echo ---; }
  done)
  [ -n "$copies" ] || return 0
  errors=$(printf '%s\n' "$copies" | kube create --field-manager pleiad --validate=false --filename - 2>&1 >/dev/null) ||
    ! echo "$errors" | grep -vF '(AlreadyExists)' >&2
}

# kubeadm's own phase would also let everyone read this, which an owner may have forbidden.
create_cluster_info() {
  cluster="{server: '$endpoint', certificate-authority-data: $(base64 --wrap 0 /etc/kubernetes/pki/ca.crt)}"
  kube apply --server-side --force-conflicts --field-manager pleiad --validate=false --filename - <<END
apiVersion: v1
kind: ConfigMap
metadata: {name: cluster-info, namespace: kube-public}
data:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters: [{name: '', cluster: $cluster}]
END
}

upload() { kubeadm init phase upload-config "$1" --config "$configuration" --kubeconfig $KUBECONFIG; }

create_roles
printf %s "$BINDINGS" | kube auth reconcile --filename -
echo "$MISSING" | while read -r name; do
  case $name in
    ConfigMap/kubeadm-config) upload kubeadm ;;
    ConfigMap/kubelet-config) upload kubelet ;;
    ConfigMap/cluster-info) create_cluster_info ;;
    "the token of "*) kube delete pod --namespace "$(echo "$name" | cut -d / -f 2)" "${name##*/}" --ignore-not-found --wait=false ;;
    "the role of "*) kubeadm init phase mark-control-plane --config "$configuration" --node-name "${name##*/}" ;;
  esac
done
