components:
  # The version is the provisioner's. The others are in module.mod.
  - name: csi-sidecars
    version: v6.4.1
    module: csi-sidecars
    requires: github.com/kubernetes-csi/external-provisioner/v6
    tags: [grpcnotrace]
    binaries:
      - {name: csi-provisioner, package: .}
      - {name: csi-attacher, link: csi-provisioner}
      - {name: csi-resizer, link: csi-provisioner}
      - {name: csi-snapshotter, link: csi-provisioner}
      - {name: snapshot-controller, link: csi-provisioner}

  - name: pleiad-csi
    version: v1.0.0
    module: pleiad
    ldflags: [-buildid=] # an edit that leaves the code the same must not rebuild the node
    binaries:
      - {name: pleiad-csi, package: ./cmd/pleiad-csi}

images:
  - name: csi-provisioner
    files: {csi-provisioner: csi-provisioner}
    entrypoint: [/csi-provisioner]
  - name: csi-attacher
    files: {csi-attacher: csi-attacher}
    entrypoint: [/csi-attacher]
  - name: csi-resizer
    files: {csi-resizer: csi-resizer}
    entrypoint: [/csi-resizer]
  - name: csi-snapshotter
    files: {csi-snapshotter: csi-snapshotter}
    entrypoint: [/csi-snapshotter]
  - name: snapshot-controller
    files: {snapshot-controller: snapshot-controller}
    entrypoint: [/snapshot-controller]
  - name: pleiad-csi
    layers: [file-systems]
    files: {pleiad-csi: pleiad-csi}
    entrypoint: [/pleiad-csi]

layers:
  - name: file-systems
    programs:
      - usr/bin/mount
      - usr/bin/umount
      - usr/sbin/blkid
      - usr/sbin/blockdev
      - usr/sbin/dumpe2fs
      - usr/sbin/fsck
      - usr/sbin/fsck.ext4
      - usr/sbin/mkfs.ext4
      - usr/sbin/resize2fs
    files: [etc/mke2fs.conf]
    links:
      proc/self/mounts: [etc/mtab]

manifests:
  - module: github.com/kubernetes-csi/external-snapshotter/client/v8
    version: v8.7.0
    sum: h1:HVaSUeRRHPu49aSiL8eXOjS9Re9G6pM0NzdTGI7mM14=
    files: config/crd/snapshot.storage.k8s.io_*.yaml
