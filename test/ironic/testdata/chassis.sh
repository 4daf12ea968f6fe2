#!/bin/sh
# The power switch and the boot order of an emulated machine, for ipmi_sim. It runs in the machine's directory.
# shellcheck disable=SC2086 # these variables have several arguments

# With Secure Boot, Debian's firmware trusts Microsoft's keys. The test's iPXE is not signed, so it boots without.
secure="-machine q35,smm=on -global driver=cfi.pflash01,property=secure,value=on
	-drive if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.ms.fd
	-drive if=pflash,format=raw,snapshot=on,file=/usr/share/OVMF/OVMF_VARS_4M.ms.fd"

start() {
	if grep -q pxe boot; then card=1 disk=2; else card=2 disk=1; fi

	firmware=
	[ "$BOOT_MODE" = bios ] || firmware=$UEFI
	devices="-device virtio-blk-pci,drive=disk,bootindex=$disk"
	if $PICKY; then
		[ $card = 1 ] || firmware=$secure
		devices="-device virtio-scsi-pci -device scsi-hd,drive=disk,bootindex=$disk
			-drive if=none,id=disk2,format=raw,cache=unsafe,file=disk2 -device megasas-gen2,id=sas -device scsi-hd,bus=sas.0,drive=disk2"
	fi

	sh emulator.sh start $firmware $SHARE -drive if=none,id=disk,format=raw,cache=unsafe,file=disk $devices \
		-netdev "tap,id=card,script=no,downscript=no,ifname=$TAP" -device "virtio-net-pci,netdev=card,mac=$(cat mac),bootindex=$card"
}

case "$*" in
	'get power') if sh emulator.sh running; then echo power:1; else echo power:0; fi ;;
	'get boot') echo "boot:$(cat boot)" ;;
	'set boot '*) echo "$3" >boot ;;
	'set power 0') sh emulator.sh stop ;;
	'set power 1') sh emulator.sh running || start >&2 ;;
	*) exit 1 ;;
esac
