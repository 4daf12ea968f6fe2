#!/bin/sh
# Quiets the services of NFS, iSCSI and AppArmor in the new Debian system at $1.
set -eu
root=$1

# Container runtimes load their AppArmor profiles themselves.
chroot "$root" systemctl --quiet mask apparmor.service

# The clients start with the first volume that needs them, so a node opens no port for them.
chroot "$root" systemctl --quiet disable rpcbind.service rpcbind.socket nfs-client.target open-iscsi.service iscsid.service iscsid.socket
chroot "$root" systemctl --quiet mask nfs-blkmap.service

# Targets tell nodes apart by this name. Debian replaces the line when iscsid first starts.
echo GenerateName=yes >"$root/etc/iscsi/initiatorname.iscsi"
