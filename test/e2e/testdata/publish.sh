#!/bin/sh
# Packs the programs of the root file system ./node into ./files, under the names and with the
# checksum files that their projects use.
# Usage: publish.sh ARCH KUBERNETES ETCD CONTAINERD RUNC CNI CRI-TOOLS
set -eu
arch=$1 node=$PWD/node files=$PWD/files

enter() { mkdir -p "$files/$1" && cd "$files/$1"; }
pack() { tar --use-compress-program='gzip -1' -cf "$@"; }
only_sum() { sha256sum "$1" | cut -c-64 >"$1.sha256"; }

enter "dl.k8s.io/release/$2/bin/linux/$arch"
for program in kubeadm kubectl kubelet; do
	cp "$node/usr/bin/$program" .
	only_sum "$program"
done

enter "github.com/etcd-io/etcd/releases/download/$3"
pack "etcd-$3-linux-$arch.tar.gz" -C "$node/usr/bin" --transform "s|^|etcd-$3-linux-$arch/|" etcd etcdctl etcdutl
sha256sum -- *.gz >SHA256SUMS

enter "github.com/containerd/containerd/releases/download/$4"
name=containerd-static-${4#v}-linux-$arch.tar.gz
pack "$name" -C "$node/usr/local" bin/containerd bin/containerd-shim-runc-v2 bin/ctr
sha256sum "$name" >"$name.sha256sum"

enter "github.com/opencontainers/runc/releases/download/$5"
cp "$node/usr/local/sbin/runc" "runc.$arch"
sha256sum "runc.$arch" >runc.sha256sum

enter "github.com/containernetworking/plugins/releases/download/$6"
name=cni-plugins-linux-$arch-$6.tgz
pack "$name" -C "$node/opt/cni/bin" --exclude flannel .
sha256sum "$name" >"$name.sha256"

enter "github.com/kubernetes-sigs/cri-tools/releases/download/$7"
pack "crictl-$7-linux-$arch.tar.gz" -C "$node/usr/local/bin" crictl
only_sum "crictl-$7-linux-$arch.tar.gz"
