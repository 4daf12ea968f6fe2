#!/bin/sh
# Writes ./disk.raw, which boots ./rootfs with BIOS and with UEFI. It needs no loop device.
# Usage: assemble.sh DISK_MIB ROOT_OFFSET_MIB
set -eu
size=$1
offset=$2
uuid=$(cat /proc/sys/kernel/random/uuid)

echo "UUID=$uuid / ext4 defaults,x-systemd.growfs 0 1" >rootfs/etc/fstab

# The configuration is part of GRUB's image: there is no menu. The kernel's timer check
# fails on busy hosts, and interfaces that keep their names can be configured at once.
cat >rootfs/boot/grub.cfg <<END
search.fs_uuid $uuid root
linux /vmlinuz root=UUID=$uuid ro rootwait console=tty0 console=ttyS0,115200 quiet panic=10 oops=panic no_timer_check net.ifnames=0
initrd /initrd.img
boot
END
grub() {
	chroot rootfs grub-mkimage --config /boot/grub.cfg --prefix /boot --format "$@" part_gpt ext2 search_fs_uuid linux boot
}
grub i386-pc biosdisk >core.img

# Secure Boot needs Debian's signed shim and GRUB, which reads its configuration from a file. That GRUB also reads software RAID.
mkdir -p EFI/BOOT
if [ -e rootfs/usr/lib/shim/shimx64.efi.signed ]; then
	cp rootfs/usr/lib/shim/shimx64.efi.signed EFI/BOOT/BOOTX64.EFI
	cp rootfs/usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed EFI/BOOT/grubx64.efi
	install -D rootfs/boot/grub.cfg EFI/debian/grub.cfg
else
	grub x86_64-efi efi_gop >EFI/BOOT/BOOTX64.EFI
fi

truncate --size "${size}M" disk.raw
sfdisk --quiet --no-tell-kernel disk.raw <<END
label: gpt
start=1MiB, size=1MiB, type="BIOS boot"
start=2MiB, size=$((offset - 2))MiB, type="EFI System"
start=${offset}MiB, size=$((size - offset - 1))MiB, type="Linux root (x86-64)"
END

# put writes its input to the disk at a byte offset.
put() { dd of=disk.raw bs=1M seek="$1" oflag=seek_bytes conv=notrunc status=none; }

# grub-install needs a block device, so link GRUB's parts here: the boot sector loads sector
# 2048, the first of core.img, which loads the rest from sector 2049 on.
head --bytes 440 rootfs/usr/lib/grub/i386-pc/boot.img | put 0
put $((2048 * 512)) <core.img
printf '\000\010' | put 92
printf '\001\010' | put $((2048 * 512 + 500))

mkfs.fat -C -F 32 -s 1 -n EFI efi.img $(((offset - 2) * 1024))
mcopy -s -i efi.img EFI ::
put $((2 << 20)) <efi.img

mke2fs -q -F -t ext4 -b 4096 -m 1 -U "$uuid" -L root -d rootfs -E "offset=$((offset << 20))" disk.raw "$((size - offset - 1))M"
