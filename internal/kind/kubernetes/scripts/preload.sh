#!/bin/sh
# Fills the page cache while a worker waits for the control plane. It only saves time, so it never fails.
images=/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots
timeout 30 cat /usr/bin/kubelet /usr/bin/kubectl /usr/local/bin/containerd-shim-runc-v2 /usr/local/sbin/runc \
  "$images"/*/fs/opt/bin/flanneld "$images"/*/fs/coredns >/dev/null || true
