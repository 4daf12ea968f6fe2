#!/bin/sh
# The emulated machine of an instance, as Nitro would have it: with UEFI and NVMe. QEMU cannot emulate the network card ENA.
# Usage: machine.sh boot SNAPSHOT MAC ADDRESS | attach VOLUME | detach VOLUME
set -eu

boot() {
  cp --sparse=always "$1" root.raw
  truncate --size 10G root.raw

  # The agent asks the test's own metadata service. The root partition starts at 40 MiB.
  dropins=/etc/systemd/system/pleiad-agent.service.d
  printf 'mkdir %s\nwrite metadata.conf %s/metadata.conf\n' $dropins $dropins | debugfs -w -f - "root.raw?offset=$((40 << 20))"
  echo "$2,$3" >"leases/$2"

  # shellcheck disable=SC2086 # several arguments
  sh emulator.sh start $UEFI -drive if=none,id=root,format=raw,cache=unsafe,file=root.raw -device nvme,drive=root,serial=vol0root \
    -nic "tap,model=virtio-net-pci,script=no,downscript=no,ifname=$TAP,mac=$2"
}

attach() { sh emulator.sh tell "drive_add 0 if=none,id=drive-$1,format=raw,file=$PWD/$1" "device_add nvme,id=$1,drive=drive-$1,serial=vol${1#vol-}"; }

detach() { sh emulator.sh tell "device_del $1"; }

"$@"
