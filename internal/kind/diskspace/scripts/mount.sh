#!/bin/sh
# Takes the path and the owner of a data disk's file system, and the end of the disk's serial number.
# Without one, the host has already mounted it.
set -e
path=$1 owner=$2 serial=$3
find_disk() { lsblk --nodeps --noheadings --paths --output NAME,SERIAL | awk -v serial="$serial" '$2 ~ serial "$" { print $1 }' | grep .; }
if [ -n "$serial" ] && ! mountpoint --quiet "$path"; then
  for _ in $(seq 60); do
    device=$(find_disk) && break
    sleep 0.5
  done
  [ -n "$device" ] || { echo "no disk has the serial number $serial" >&2 && exit 1; }
  # blkid cannot tell a blank disk from a damaged or unreadable one. These 160 MiB include ext4's first
  # spare superblock. The mark lets a later attempt finish an interrupted mkfs.
  mark=/var/lib/pleiad/formatting-$serial
  if [ -e "$mark" ] || cmp --bytes 160M "$device" /dev/zero >/dev/null; then
    touch "$mark"
    sync --file-system "$mark"
    mkfs.ext4 -q -m 0 "$device"
    rm "$mark"
    sync --file-system "${mark%/*}"
  fi
  uuid=$(blkid --probe --match-tag UUID --output value "$device" | grep .) || {
    echo "error: $device has no readable file system, but may hold data; ask an operator to check its storage, or to repair it with e2fsck" >&2
    exit 1
  }
  mkdir -p "$path"
  # Services must not start on the root disk if this one is missing.
  chattr +i "$path" 2>/dev/null || true
  grep -qsF "$uuid" /etc/fstab || echo "UUID=$uuid $path ext4 defaults,x-systemd.growfs 0 2" >>/etc/fstab
  sync /etc/fstab
  mount "$path"
fi
mountpoint "$path" >&2
rmdir "$path/lost+found" 2>/dev/null || true
# Another image may give the owner another id.
[ "$(stat --format %U "$path")" = "$owner" ] || {
  find "$path" -mindepth 1 -xdev -uid "$(stat --format %u "$path")" -exec chown --no-dereference "$owner:" {} +
  chown "$owner:" "$path"
  chmod 750 "$path"
  sync --file-system "$path"
}
