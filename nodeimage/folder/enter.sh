#!/bin/sh
# Runs a command in an image, which sees the working directory as /run/build. The builder gives this
# script namespaces of its own, so the command has no network, and nothing that it starts survives.
# Usage: enter.sh ROOT COMMAND...
set -eu
root=$1
shift
umask 022
mount -t proc proc "$root/proc"
mount -t tmpfs tmpfs "$root/dev/shm"
mount -t tmpfs -o mode=755 tmpfs "$root/run"
mkdir "$root/run/build" "$root/run/lock"
mount --bind . "$root/run/build"
echo localhost >"$root/proc/sys/kernel/hostname" # in a container, /proc/sys is read-only
chroot "$root" /bin/ip link set lo up

printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d" # start no services
chmod +x "$root/usr/sbin/policy-rc.d"
chroot "$root" /usr/bin/env -i HOME=/root LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive \
	PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"
rm -f "$root/usr/sbin/policy-rc.d"
