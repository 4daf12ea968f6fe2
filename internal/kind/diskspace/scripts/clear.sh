#!/bin/sh
# Takes the end of a new disk's serial number, and makes the disk start with zeros.
set -e
serial=$1
find_disk() { lsblk --nodeps --noheadings --paths --output NAME,SERIAL | awk -v serial="$serial" '$2 ~ serial "$" { print $1 }' | grep .; }
for _ in $(seq 60); do
  device=$(find_disk) && break
  sleep 0.5
done
[ -n "$device" ] || { echo "no disk has the serial number $serial" >&2 && exit 1; }
# An earlier attempt may still be writing.
exec 9<"$device"
flock 9
# A store that was restored from a backup can call a disk new that has been used since.
if blkid --probe --match-tag TYPE --match-tag PTUUID --output value "$device" | grep --quiet .; then
  exit 0
fi
cmp --quiet --bytes 160M "$device" /dev/zero || dd if=/dev/zero of="$device" bs=1M count=160 conv=notrunc,nocreat,fsync status=none
