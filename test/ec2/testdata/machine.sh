#!/bin/sh
# Boots a snapshot as Nitro would: with UEFI, from NVMe, and with a further volume. QEMU cannot emulate the network card ENA.
# Usage: machine.sh SNAPSHOT MAC ADDRESS
set -eu
cp --sparse=always "$1" root.raw
truncate --size 10G root.raw volume.raw
# The agent asks the test's own metadata service. The root partition starts at 40 MiB.
dropins=/etc/systemd/system/pleiad-agent.service.d
printf 'mkdir %s\nwrite metadata.conf %s/metadata.conf\n' $dropins $dropins | debugfs -w -f - "root.raw?offset=$((40 << 20))"
dnsmasq --conf-file=/dev/null --port=0 --bind-interfaces --interface="$BRIDGE" --except-interface=lo --pid-file="$PWD/dnsmasq.pid" --leasefile-ro \
	--dhcp-range=100.96.0.0,static --dhcp-host="$2,$3"
qemu-system-x86_64 -nodefaults -display none -machine q35 -cpu Nehalem -smp 2 -m 3G -serial file:console -daemonize -pidfile qemu.pid \
	-drive if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd -drive if=pflash,format=raw,snapshot=on,file=/usr/share/OVMF/OVMF_VARS_4M.fd \
	-drive if=none,id=root,format=raw,cache=unsafe,file=root.raw -device nvme,drive=root,serial=vol0root \
	-drive if=none,id=volume,format=raw,file=volume.raw -device nvme,drive=volume,serial=vol0data \
	-device virtio-rng-pci -nic "tap,model=virtio-net-pci,script=no,downscript=no,ifname=$TAP,mac=$2"
