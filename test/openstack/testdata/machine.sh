#!/bin/sh
# The emulated machine of a server, on the hardware that Nova's driver for libvirt would choose.
# Usage: machine.sh boot IMAGE MAC DISK-BUS CDROM-BUS | attach VOLUME | detach VOLUME | decrypt VOLUME
set -eu
key=secret,id=key,data=lab
luks() { echo "driver=luks,key-secret=key,file.filename=$PWD/$1.luks"; }

# boot starts an image of Glance, with Nova's config drive.
boot() {
  qemu-img create -q -f qcow2 -F qcow2 -b "state/images/$1" root.qcow2 10G
  sh emulator.sh start -device virtio-scsi-pci -object $key \
    -drive if=none,id=root,cache=unsafe,file=root.qcow2 -device "$3-hd,drive=root" \
    -drive if=none,id=config,media=cdrom,file=config.iso -device "$4-cd,drive=config" \
    -nic "tap,model=virtio-net-pci,script=no,downscript=no,ifname=$TAP,mac=$2"
}

# Every volume is encrypted. Like Cinder, attach writes only the header, so the rest reads as noise.
attach() {
  [ -e "$1.luks" ] || qemu-img create -q -f luks --object $key -o key-secret=key,iter-time=10 "$1.luks" 2G
  sh emulator.sh tell "drive_add 0 if=none,id=drive-$1,$(luks "$1")" "device_add scsi-hd,id=disk-$1,drive=drive-$1,serial=$1,device_id=$1"
}

detach() { sh emulator.sh tell "device_del disk-$1"; }

# decrypt writes what the machine sees of a volume to volume.raw.
decrypt() { qemu-img convert --force-share --object $key --image-opts "$(luks "$1")" volume.raw; }

"$@"
