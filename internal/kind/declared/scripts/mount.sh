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
  # Only the status 2 says that the disk is empty. Any other failure must not cost its data.
  status=0
  blkid --probe "$device" >/dev/null || status=$?
  [ $status != 2 ] || mkfs.ext4 -q -m 0 "$device"
  uuid=$(blkid --probe --match-tag UUID --output value "$device")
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
}
