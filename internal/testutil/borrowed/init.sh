#!/bin/busybox sh
# shellcheck shell=dash
# The first process of the VM. It mounts the real machine's files, and runs main.sh among them.
set -eu
/bin/busybox --install -s /bin
# Some modules need UEFI, or instructions that the emulated processor does not have.
while read -r module; do insmod "/modules/$module" || true; done </modules/order

ip link set lo up
ip link set eth0 up

mkdir /system
mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 system /system
cd /system
mount -t proc proc proc
mount -t sysfs sys sys
mount -t devtmpfs dev dev
mkdir dev/pts dev/shm
mount -t devpts -o ptmxmode=666 pts dev/pts
ln -s /proc/self/fd/0 dev/stdin
mount -t tmpfs -o size=16g tmp tmp
cp /given/* tmp
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
# A shell reaps other processes only while it waits.
exec switch_root /system /bin/sh -c 'cd /tmp; sh main.sh & wait'
