#!/bin/sh
# Mounts a file on /dev/zfs, runs the script in $1 as in a container of the sort $2, and prints whether the device remains.
# It must run in its own mount namespace.
set -eu
mount -t tmpfs run /run
mount -t tmpfs dev /dev
mkdir /run/systemd
echo "$2" >/run/systemd/container
touch /run/zfs /dev/zfs
mount --bind /run/zfs /dev/zfs
sh "$1"
if [ -e /dev/zfs ]; then echo present; else echo absent; fi
