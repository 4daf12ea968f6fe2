# The content of Kubernetes node images. This file is the only source of versions:
# build flags, container image tags and the manifest are derived from it. The Go
# modules and their checksums are in modules/; a test compares their versions.
format: 1

# The Debian release of the nodes, and the packages to install.
base:
  suite: trixie
  packages:
    - busybox # also for the busybox image, which tests use
    - ca-certificates
    - conntrack
    - dbus
    - dnsmasq-base # for a company's DNS zones
    - e2fsprogs
    - ethtool
    - iproute2
    - iptables
    - keepalived
    - kmod
    - mount
    - netbase
    - nftables
    - procps
    - socat
    - systemd-resolved
    - systemd-sysv
    - udev
    - util-linux
  clients: true # for NFS, iSCSI and AppArmor, which pods use on an operator's own machine

# systemd units that every node starts at boot. Debian also enables those in
# `disabled`, but the agent starts them when the node needs them.
units: [containerd.service, k8s-node-shutdown.service, kubelet.service, network-policy.service, pleiad-agent.service]
disabled: [keepalived.service, nftables.service]

# Empty directories for files that are written later.
directories: [etc/cni/net.d, etc/containerd/certs.d, etc/kubernetes/manifests, etc/keepalived, var/lib/kubelet]

# Components are compiled from source. `module` is a folder in modules/, which must
# require the Go module `requires` at exactly `version`. A component without
# `requires` is our own source. The variables ${version}, ${major}, ${minor} and
# ${date} in ldflags are those of the component. A binary is compiled from `package`,
# or is a link to another binary. `node` is its path in the node; binaries without it
# are only used in container images. The module "pleiad" is this repository (source.go).
components:
  - name: kubernetes
    version: v1.37.1
    date: "2026-09-23T17:06:22Z" # publication of the module
    module: kubernetes-v1.37
    requires: k8s.io/kubernetes
    tags: [selinux, notest, grpcnotrace]
    ldflags:
      - -X k8s.io/component-base/version.gitVersion=${version}
      - -X k8s.io/component-base/version.gitMajor=${major}
      - -X k8s.io/component-base/version.gitMinor=${minor}
      - -X k8s.io/component-base/version.gitTreeState=archive
      - -X k8s.io/component-base/version.buildDate=${date}
      - -X k8s.io/client-go/pkg/version.gitVersion=${version}
      - -X k8s.io/client-go/pkg/version.gitMajor=${major}
      - -X k8s.io/client-go/pkg/version.gitMinor=${minor}
      - -X k8s.io/client-go/pkg/version.gitTreeState=archive
      - -X k8s.io/client-go/pkg/version.buildDate=${date}
    binaries:
      - {name: kubeadm, package: k8s.io/kubernetes/cmd/kubeadm, node: usr/bin/kubeadm}
      - {name: kubectl, package: k8s.io/kubernetes/cmd/kubectl, node: usr/bin/kubectl}
      - {name: kubelet, package: ., node: usr/bin/kubelet}
      - {name: kube-apiserver, link: kubelet}
      - {name: kube-controller-manager, link: kubelet}
      - {name: kube-scheduler, link: kubelet}
      - {name: kube-proxy, link: kubelet}

  - name: kubernetes
    version: v1.36.3
    date: "2026-07-22T18:07:38Z"
    module: kubernetes-v1.36
    requires: k8s.io/kubernetes
    tags: [selinux, notest, grpcnotrace]
    ldflags:
      - -X k8s.io/component-base/version.gitVersion=${version}
      - -X k8s.io/component-base/version.gitMajor=${major}
      - -X k8s.io/component-base/version.gitMinor=${minor}
      - -X k8s.io/component-base/version.gitTreeState=archive
      - -X k8s.io/component-base/version.buildDate=${date}
      - -X k8s.io/client-go/pkg/version.gitVersion=${version}
      - -X k8s.io/client-go/pkg/version.gitMajor=${major}
      - -X k8s.io/client-go/pkg/version.gitMinor=${minor}
      - -X k8s.io/client-go/pkg/version.gitTreeState=archive
      - -X k8s.io/client-go/pkg/version.buildDate=${date}
    binaries:
      - {name: kubeadm, package: k8s.io/kubernetes/cmd/kubeadm, node: usr/bin/kubeadm}
      - {name: kubectl, package: k8s.io/kubernetes/cmd/kubectl, node: usr/bin/kubectl}
      - {name: kubelet, package: ., node: usr/bin/kubelet}
      - {name: kube-apiserver, link: kubelet}
      - {name: kube-controller-manager, link: kubelet}
      - {name: kube-scheduler, link: kubelet}
      - {name: kube-proxy, link: kubelet}

  - name: etcd
    version: v3.7.3
    module: etcd
    requires: go.etcd.io/etcd/server/v3
    binaries:
      - {name: etcd, package: go.etcd.io/etcd/server/v3, node: usr/bin/etcd}
      - {name: etcdctl, package: go.etcd.io/etcd/etcdctl/v3, node: usr/bin/etcdctl}

  - name: etcdutl
    version: v3.7.3
    module: etcdutl
    requires: go.etcd.io/etcd/etcdutl/v3
    binaries:
      - {name: etcdutl, package: go.etcd.io/etcd/etcdutl/v3, node: usr/bin/etcdutl}

  - name: etcd-backup
    version: v1.1.0
    module: etcd-backup
    binaries:
      - {name: etcd-backup, package: ., node: usr/bin/etcd-backup}

  - name: coredns
    version: v1.14.6
    module: coredns
    requires: github.com/coredns/coredns
    binaries:
      - {name: coredns, package: .}

  # The udp backend needs cgo. With netgo and osusergo no other package uses it, so
  # that most compiled packages can be shared with kubernetes.
  - name: flannel
    version: v0.28.4
    module: flannel
    requires: github.com/flannel-io/flannel
    cgo: true
    tags: [netgo, osusergo]
    ldflags:
      - -X github.com/flannel-io/flannel/pkg/version.Version=${version}
      - -extldflags "-static"
    binaries:
      - {name: flanneld, package: github.com/flannel-io/flannel}

  # Our own source, because flannel's CNI plugin is not published as a Go module.
  - name: flannel-cni
    version: v1.0.0
    module: flannel-cni
    binaries:
      - {name: flannel-cni, package: ., node: opt/cni/bin/flannel}

  # Our own source; its package comment says why.
  - name: network-policy
    version: v1.0.0
    module: network-policy
    binaries:
      - {name: network-policy, package: ., node: usr/local/sbin/network-policy}

  - name: pleiad-addons
    version: v1.0.0
    module: pleiad
    ldflags: [-buildid=] # an edit that leaves the code the same must not rebuild the node
    binaries:
      - {name: pleiad-addons, package: ./cmd/pleiad-addons, node: usr/local/bin/pleiad-addons}

  - name: cni-plugins
    version: v1.9.1
    module: cni-plugins
    requires: github.com/containernetworking/plugins
    ldflags:
      - -X github.com/containernetworking/plugins/pkg/utils/buildversion.BuildVersion=${version}
    binaries:
      - {name: bridge, package: github.com/containernetworking/plugins/plugins/main/bridge, node: opt/cni/bin/bridge}
      - {name: host-local, package: github.com/containernetworking/plugins/plugins/ipam/host-local, node: opt/cni/bin/host-local}
      - {name: loopback, package: github.com/containernetworking/plugins/plugins/main/loopback, node: opt/cni/bin/loopback}
      - {name: portmap, package: github.com/containernetworking/plugins/plugins/meta/portmap, node: opt/cni/bin/portmap}

  - name: containerd
    version: v2.4.2
    module: containerd
    requires: github.com/containerd/containerd/v2
    tags: [no_btrfs, no_devmapper, no_zfs]
    ldflags:
      - -X github.com/containerd/containerd/v2/version.Version=${version}
    binaries:
      - {name: containerd, package: github.com/containerd/containerd/v2/cmd/containerd, node: usr/local/bin/containerd}
      - {name: containerd-shim-runc-v2, package: github.com/containerd/containerd/v2/cmd/containerd-shim-runc-v2, node: usr/local/bin/containerd-shim-runc-v2}
      - {name: ctr, package: github.com/containerd/containerd/v2/cmd/ctr, node: usr/local/bin/ctr}

  - name: runc
    version: v1.5.2
    module: runc
    requires: github.com/opencontainers/runc
    cgo: true
    tags: [seccomp, netgo, osusergo]
    ldflags:
      - -extldflags "-static"
    binaries:
      - {name: runc, package: github.com/opencontainers/runc, node: usr/local/sbin/runc}

  - name: cri-tools
    version: v1.36.0
    module: cri-tools
    requires: sigs.k8s.io/cri-tools
    ldflags:
      - -X sigs.k8s.io/cri-tools/pkg/version.Version=${version}
    binaries:
      - {name: crictl, package: sigs.k8s.io/cri-tools/cmd/crictl, node: usr/local/bin/crictl}

  - name: pause
    version: v3.10.2
    module: pause
    binaries:
      - {name: pause, package: .}

# The container images in a node. `files` maps paths to binaries of the components;
# `layers` adds files of the base system, see below.
images:
  - name: kube-apiserver
    files: {usr/local/bin/kube-apiserver: kube-apiserver}
    entrypoint: [/usr/local/bin/kube-apiserver]
  - name: kube-controller-manager
    files: {usr/local/bin/kube-controller-manager: kube-controller-manager}
    entrypoint: [/usr/local/bin/kube-controller-manager]
  - name: kube-scheduler
    files: {usr/local/bin/kube-scheduler: kube-scheduler}
    entrypoint: [/usr/local/bin/kube-scheduler]
  - name: kube-proxy
    layers: [netfilter]
    files: {usr/local/bin/kube-proxy: kube-proxy}
    entrypoint: [/usr/local/bin/kube-proxy]
  - name: etcd
    files: {usr/local/bin/etcd: etcd, usr/local/bin/etcdctl: etcdctl}
    cmd: [/usr/local/bin/etcd]
  - name: coredns
    files: {coredns: coredns}
    entrypoint: [/coredns]
  - name: pause
    bare: true # only the binary, no directories
    files: {pause: pause}
    entrypoint: [/pause]
    user: "65535:65535"
  - name: flannel
    layers: [netfilter]
    files: {opt/bin/flanneld: flanneld}
    entrypoint: [/opt/bin/flanneld]
  - name: busybox
    layers: [busybox]
    cmd: [sh]

# Files of the base system for container images. The shared libraries that a program
# needs are added automatically.
layers:
  - name: netfilter
    programs: [usr/sbin/xtables-nft-multi, usr/sbin/nft, usr/sbin/conntrack]
    libraries: [usr/lib/*/xtables/*.so] # loaded by name at run time
    files: [etc/protocols, etc/services]
    links:
      usr/sbin/xtables-nft-multi: [usr/sbin/iptables, usr/sbin/iptables-save, usr/sbin/iptables-restore, usr/sbin/ip6tables, usr/sbin/ip6tables-save, usr/sbin/ip6tables-restore]
  - name: certificates
    files: [etc/ssl/certs/ca-certificates.crt]
  - name: busybox
    programs: [usr/bin/busybox]
    files: [etc/protocols, etc/services]
    # Adds a link for each command in the output of "busybox --list".
    applets: usr/bin/busybox

# The available releases, the default first. The tags of the control plane, etcd and
# pause are those that the release's kubeadm uses, even if the content is a newer
# patch version. Add-ons that run on all nodes have the tag "node" instead: during an
# upgrade a cluster has nodes of two releases, and each must find its own version.
# Workloads name the tag of busybox, so it stays when Debian's version changes.
# Components are compiled in this order. The last three reuse packages of the first.
#
# Any other version from `oldest` on takes the components and tags of the closest release here.
registry: pleiad.local
oldest: v1.35
releases:
  - version: v1.37.1
    components: [kubernetes@v1.37.1, etcd@v3.7.3, containerd@v2.4.2, runc@v1.5.2, etcdutl@v3.7.3, etcd-backup@v1.1.0, cni-plugins@v1.9.1, flannel-cni@v1.0.0, network-policy@v1.0.0, pleiad-addons@v1.0.0, pause@v3.10.2, cri-tools@v1.36.0, coredns@v1.14.6, flannel@v0.28.4]
    tags:
      kube-apiserver: v1.37.1
      kube-controller-manager: v1.37.1
      kube-scheduler: v1.37.1
      kube-proxy: node
      etcd: 3.7.0-0
      coredns: node
      pause: 3.10.2
      flannel: node
      busybox: 1.35.0
  - version: v1.36.3
    components: [kubernetes@v1.36.3, etcd@v3.7.3, containerd@v2.4.2, runc@v1.5.2, etcdutl@v3.7.3, etcd-backup@v1.1.0, cni-plugins@v1.9.1, flannel-cni@v1.0.0, network-policy@v1.0.0, pleiad-addons@v1.0.0, pause@v3.10.2, cri-tools@v1.36.0, coredns@v1.14.6, flannel@v0.28.4]
    tags:
      kube-apiserver: v1.36.3
      kube-controller-manager: v1.36.3
      kube-scheduler: v1.36.3
      kube-proxy: node
      etcd: 3.7.0-0
      coredns: node
      pause: 3.10.2
      flannel: node
      busybox: 1.35.0
