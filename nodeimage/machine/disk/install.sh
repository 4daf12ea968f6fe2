#!/bin/sh
# Adds what a VM needs to the node's root file system in ./rootfs, from ./sources.list.
# Usage: install.sh PACKAGE...
# The builder runs this script in a mount namespace of its own.
set -eu
root=$PWD/rootfs
unit=$root/etc/systemd/system
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
unset TMPDIR

mount -t proc proc "$root/proc"
mount -t tmpfs tmpfs "$root/run"
mkdir -p "$root/run/apt/lists/partial" "$root/run/apt/archives/partial"

# Only the build machine's apt knows how to reach the mirror.
fetch() {
	apt-get --quiet --yes -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts=/dev/null \
		-o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null \
		-o Dir::Etc::Trusted=/usr/share/keyrings/debian-archive-keyring.gpg \
		-o Dir::State="$root/run/apt" -o Dir::State::Status="$root/var/lib/dpkg/status" -o Dir::Cache="$root/run/apt" \
		-o Acquire::Languages=none -o Acquire::Retries=3 -o APT::Sandbox::User=root "$@"
}
fetch update --error-on=any
# Debian 13 has the program that grows the root partition in a package of its own.
repart=systemd-repart
[ ! -e "$root/usr/bin/systemd-repart" ] || repart=systemd
fetch install --download-only --no-install-recommends \
	grub-efi-amd64-bin grub-pc-bin linux-image-amd64 open-vm-tools perl-base "$repart" systemd-timesyncd "$@"

printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d" # start no services
chmod +x "$root/usr/sbin/policy-rc.d"
chroot "$root" sh -c 'apt-get --quiet --yes -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confold \
	-o Dpkg::Options::=--force-unsafe-io install --no-install-recommends /run/apt/archives/*.deb'
rm -rf "$root/usr/sbin/policy-rc.d" "$root"/var/cache/apt/* "$root"/var/log/*.log "$root/var/log/apt"
: >"$root/etc/machine-id"

# Undo what the base does for containers.
rm -r "$unit/systemd-udev-trigger.service.d"
rm -f "$unit"/*.d/10-no-credentials.conf
chroot "$root" systemctl --quiet unmask systemd-modules-load.service systemd-timesyncd.service
chroot "$root" systemctl --quiet enable systemd-timesyncd.service pleiad-fork.service pleiad-network.service
# No account has a password.
chroot "$root" systemctl --quiet mask serial-getty@.service

sh clients.sh "$root"
chroot "$root" systemctl --quiet enable iscsid.socket
