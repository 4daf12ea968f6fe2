#!/bin/sh
# Boots an image of Glance with Nova's config drive, on the hardware that Nova's driver for libvirt would choose.
# Usage: machine.sh IMAGE MAC DISK-BUS CDROM-BUS
set -eu
qemu-img create -q -f qcow2 -F qcow2 -b "state/images/$1" root.qcow2 10G
qemu-system-x86_64 -nodefaults -display none -cpu Nehalem -smp 2 -m 3G -serial file:console -daemonize -pidfile qemu.pid \
	-device virtio-scsi-pci -device virtio-rng-pci \
	-drive if=none,id=root,cache=unsafe,file=root.qcow2 -device "$3-hd,drive=root" \
	-drive if=none,id=config,media=cdrom,file=config.iso -device "$4-cd,drive=config" \
	-nic "tap,model=virtio-net-pci,script=no,downscript=no,ifname=$TAP,mac=$2"
