#!/bin/busybox sh
# shellcheck shell=dash
# The first process of an emulated host. It takes its programs from the real machine's files.
set -eu
/bin/busybox --install -s /bin
while read -r module; do insmod "/modules/$module"; done </modules/order

ip link set lo up
ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0
ip link add guests type bridge
ip link set guests up

mkdir /system
mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 system /system
cd /system
mount -t proc proc proc
mount -t sysfs sys sys
mount -t devtmpfs dev dev
mkdir dev/pts
mount -t devpts -o ptmxmode=666 pts dev/pts
ln -s /proc/self/fd/0 dev/stdin
mount -t tmpfs tmp tmp
cp /*.pem /*.sh tmp
# A shell reaps the QEMU processes that end only while it waits.
exec switch_root /system /bin/sh -c 'sh /tmp/emulated-serve.sh & wait'
