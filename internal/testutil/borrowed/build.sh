#!/bin/sh
# Writes ./vmlinuz and ./initrd from Debian's kernel and ./files.
set -eu
kernel=$(apt-cache depends linux-image-amd64 | sed -n 's/.*Depends: \(linux-image-[0-9].*\)/\1/p')
apt-get -qq download "$kernel" busybox-static
for package in *.deb; do dpkg-deb --extract "$package" system; done
[ -d system/lib ] || ln -s usr/lib system/lib
cp system/boot/vmlinuz-* vmlinuz
version=${kernel#linux-image-}
depmod --basedir system "$version"

mkdir files/bin files/modules
find system -type f -name busybox -path '*bin/*' -exec cp {} files/bin \;
modprobe --dirname system --set-version "$version" --show-depends --all \
	virtio_pci virtio_blk virtio_net virtio_console 9pnet_virtio 9p vfio_iommu_type1 vfio_pci bridge tun \
	efivarfs megaraid_sas nls_ascii nls_cp437 nls_utf8 raid1 sd_mod vfat virtio_scsi |
	awk '$1 == "insmod" && !seen[$2]++ { print $2 }' | while read -r module; do
	cp "$module" files/modules
	basename "$module" >>files/modules/order
done
(cd files && find . | bin/busybox cpio -o -H newc) >initrd
rm -r files system ./*.deb
