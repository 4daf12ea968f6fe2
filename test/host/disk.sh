#!/bin/bash
# Installs Debian 13 with the daemon $2, incus or lxd, from this machine's mirror. It writes the disk, the kernel
# and root's SSH key to the directory $1, and does nothing if they are there.
set -euo pipefail

readonly out=$1 daemon=$2
[ "$out/disk.raw" -nt "$0" ] && exit

mkdir -p "$out"
work=$(mktemp -d "$out/.work.XXXXXX") # the dot hides it from "go list ./..."
trap 'rm -rf --one-file-system "$work"' EXIT
readonly root=$work/root

# The package incus adds only what virtual machines need.
package=$daemon
[ "$daemon" = lxd ] || package=incus-base
readonly system=linux-image-amd64,systemd-sysv,dbus,libpam-systemd,udev,apparmor,nftables,procps,iproute2,openssh-server,sudo
readonly clients=curl,postgresql-client,docker-cli,kubectl,busybox-static

# shellcheck disable=SC2016 # apt expands it
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
apt-config dump Acquire::http Acquire::https >"$work/apt.conf"
mmdebstrap --quiet --variant=minbase --aptopt="$work/apt.conf" --include="$system,$clients,$package,btrfs-progs,dnsmasq-base" \
  trixie "$root" "$mirror"

echo host >"$root/etc/hostname"
echo '127.0.0.1 localhost host' >"$root/etc/hosts"
echo '/dev/vda / ext4 defaults 0 0' >"$root/etc/fstab"
printf '[Match]\nName=enp* ens*\n[Network]\nAddress=10.0.2.15/24\nGateway=10.0.2.2\n' >"$root/etc/systemd/network/uplink.network"
chroot "$root" systemctl --quiet enable systemd-networkd
chroot "$root" systemctl --quiet mask apt-daily.timer apt-daily-upgrade.timer
chroot "$root" useradd --create-home --shell /bin/bash operator1
echo 'operator1 ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/operator1"

ssh-keygen -q -t ed25519 -N '' -f "$work/key"
install -D "$work/key.pub" "$root/root/.ssh/authorized_keys"

cp "$root"/boot/vmlinuz-* "$out/vmlinuz"
cp "$root"/boot/initrd.img-* "$out/initrd"
cp "$work/key" "$root/etc/ssh/ssh_host_ed25519_key.pub" "$out"
mkfs.ext4 -q -d "$root" "$work/disk.raw" 120G
mv "$work/disk.raw" "$out"
