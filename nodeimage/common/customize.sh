#!/bin/sh
# Prepares the new Debian system at $1 for nodes of any kind: it boots fast, both in
# containers and in virtual machines, and contains no data of the build machine.
# mmdebstrap runs this script on the build machine as its last step.
set -eu
root=$1
unit=$root/etc/systemd/system

# The agent writes the network configuration when the node boots.
chroot "$root" systemctl --quiet enable systemd-networkd.service systemd-resolved.service
ln -sf ../run/systemd/resolve/stub-resolv.conf "$root/etc/resolv.conf"

# Units that a node does not need, that fail in a container, or that are slow.
for name in \
	apt-daily.service apt-daily.timer apt-daily-upgrade.service apt-daily-upgrade.timer \
	dpkg-db-backup.timer e2scrub_all.timer e2scrub_reap.service fstrim.timer logrotate.timer motd-news.timer \
	man-db.timer getty@tty1.service getty-static.service systemd-networkd-wait-online.service systemd-binfmt.service \
	proc-sys-fs-binfmt_misc.automount proc-sys-fs-binfmt_misc.mount systemd-modules-load.service \
	dev-hugepages.mount dev-mqueue.mount sys-kernel-debug.mount sys-kernel-tracing.mount sys-kernel-config.mount \
	sys-fs-fuse-connections.mount systemd-firstboot.service systemd-pstore.service systemd-timesyncd.service \
	systemd-update-utmp.service systemd-update-utmp-runlevel.service ldconfig.service systemd-hwdb-update.service \
	systemd-journal-catalog-update.service systemd-update-done.service \
	modprobe@.service systemd-network-generator.service; do
	ln -sf /dev/null "$unit/$name"
done

# Debian 13 would keep /tmp in memory, and delete old temporary files that long jobs still need.
ln -sf /dev/null "$unit/tmp.mount"
mkdir -p "$root/etc/tmpfiles.d"
echo 'D /tmp 1777 root root -' >"$root/etc/tmpfiles.d/tmp.conf"

# To import credentials, systemd remounts a directory, which AppArmor 3 denies to system containers. The
# journal and the network would not start. Nodes have no such credentials.
grep -rl '^ImportCredential=' "$root/usr/lib/systemd/system" | while read -r file; do
	mkdir -p "$unit/${file##*/}.d"
	printf '[Service]\nImportCredential=\n' >"$unit/${file##*/}.d/10-no-credentials.conf"
done

# Debian 13 has these protections of shared directories only in a package that also changes the network.
printf 'fs.protected_%s\n' 'fifos = 1' 'hardlinks = 1' 'regular = 2' 'symlinks = 1' >"$root/etc/sysctl.d/90-pleiad-links.conf"

# The first boot creates the identity of the node.
: >"$root/etc/machine-id"
rm -f "$root/var/lib/dbus/machine-id" "$root/etc/hostname" "$root"/etc/ssh/ssh_host_*
printf '127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n' >"$root/etc/hosts"
: >"$root/etc/fstab"

# Remove the mirror's configuration, caches and logs.
rm -rf "$root/etc/apt/sources.list" "$root"/etc/apt/sources.list.d/* "$root/etc/apt/apt.conf.d/99mmdebstrap" \
	"$root"/var/lib/apt/lists/* "$root"/var/cache/apt/* "$root"/var/cache/debconf/*-old "$root"/var/lib/dpkg/*-old \
	"$root"/var/cache/ldconfig/aux-cache "$root"/var/log/*.log "$root"/var/log/apt "$root"/usr/share/doc/* \
	"$root"/usr/share/man/* "$root"/usr/share/info/* "$root"/usr/share/locale/* "$root"/usr/share/lintian
mkdir -p "$root/var/log/journal"
