# Where the projects publish the components of versions.yaml and of the built-in add-ons. An address
# has no scheme, because a mirror can replace its host. ${version} is the component's version,
# ${number} the same without its "v", and ${arch} is amd64 or arm64.
#
# A file has some of the component's binaries, and `checksums` is the list next to it that has its
# SHA-256. `images` replace container images. The others, such as etcd's, are composed of the binaries.
# A component without an entry is our own.
kubernetes:
  files:
    - {address: "dl.k8s.io/release/${version}/bin/linux/${arch}/kubeadm", checksums: kubeadm.sha256, binaries: [kubeadm]}
    - {address: "dl.k8s.io/release/${version}/bin/linux/${arch}/kubectl", checksums: kubectl.sha256, binaries: [kubectl]}
    - {address: "dl.k8s.io/release/${version}/bin/linux/${arch}/kubelet", checksums: kubelet.sha256, binaries: [kubelet]}
  images:
    kube-apiserver: registry.k8s.io/kube-apiserver:${version}
    kube-controller-manager: registry.k8s.io/kube-controller-manager:${version}
    kube-scheduler: registry.k8s.io/kube-scheduler:${version}
    kube-proxy: registry.k8s.io/kube-proxy:${version}

etcd:
  files:
    - address: github.com/etcd-io/etcd/releases/download/${version}/etcd-${version}-linux-${arch}.tar.gz
      checksums: SHA256SUMS
      binaries: [etcd, etcdctl]

etcdutl:
  files:
    - address: github.com/etcd-io/etcd/releases/download/${version}/etcd-${version}-linux-${arch}.tar.gz
      checksums: SHA256SUMS
      binaries: [etcdutl]

# The static build does not depend on the C library of the node, or of the machine that builds the image.
containerd:
  files:
    - address: github.com/containerd/containerd/releases/download/${version}/containerd-static-${number}-linux-${arch}.tar.gz
      checksums: containerd-static-${number}-linux-${arch}.tar.gz.sha256sum
      binaries: [containerd, containerd-shim-runc-v2, ctr]

runc:
  files:
    - address: github.com/opencontainers/runc/releases/download/${version}/runc.${arch}
      checksums: runc.sha256sum
      binaries: [runc]

cni-plugins:
  files:
    - address: github.com/containernetworking/plugins/releases/download/${version}/cni-plugins-linux-${arch}-${version}.tgz
      checksums: cni-plugins-linux-${arch}-${version}.tgz.sha256
      binaries: [bridge, host-local, loopback, portmap]

cri-tools:
  files:
    - address: github.com/kubernetes-sigs/cri-tools/releases/download/${version}/crictl-${version}-linux-${arch}.tar.gz
      checksums: crictl-${version}-linux-${arch}.tar.gz.sha256
      binaries: [crictl]

pause:
  images:
    pause: registry.k8s.io/pause:${number}

coredns:
  images:
    coredns: docker.io/coredns/coredns:${number}

flannel:
  images:
    flannel: ghcr.io/flannel-io/flannel:${version}

traefik:
  images:
    traefik: docker.io/library/traefik:${version}

metallb:
  images:
    metallb-controller: quay.io/metallb/controller:${version}
    metallb-speaker: quay.io/metallb/speaker:${version}

metrics-server:
  images:
    metrics-server: registry.k8s.io/metrics-server/metrics-server:${version}

victoria-metrics:
  images:
    victoria-metrics: docker.io/victoriametrics/victoria-metrics:${version}
    vmagent: docker.io/victoriametrics/vmagent:${version}
    vmalert: docker.io/victoriametrics/vmalert:${version}
    vmauth: docker.io/victoriametrics/vmauth:${version}

victoria-logs:
  images:
    victoria-logs: docker.io/victoriametrics/victoria-logs:${version}
    vlagent: docker.io/victoriametrics/vlagent:${version}

# An operator overrides an image with a version of its own by the image's name. A test compares
# these versions with those in module.mod.
csi-sidecars:
  images:
    csi-provisioner: registry.k8s.io/sig-storage/csi-provisioner:${version}
    csi-attacher: registry.k8s.io/sig-storage/csi-attacher:v4.13.1
    csi-resizer: registry.k8s.io/sig-storage/csi-resizer:v2.3.1
    csi-snapshotter: registry.k8s.io/sig-storage/csi-snapshotter:v8.7.1
    snapshot-controller: registry.k8s.io/sig-storage/snapshot-controller:v8.7.1
