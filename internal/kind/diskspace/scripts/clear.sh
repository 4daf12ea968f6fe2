#!/bin/sh
# Takes the end of a new disk's serial number, and makes the disk start with zeros. The second
# argument is "true" if users may write to the disk without a file system.
set -e
serial=$1 raw=$2
find_disk() { lsblk --nodeps --noheadings --paths --output NAME,SERIAL | awk -v serial="$serial" '$2 ~ serial "$" { print $1 }' | grep .; }
for _ in $(seq 60); do
  device=$(find_disk) && break
  sleep 0.5
done
[ -n "$device" ] || { echo "no disk has the serial number $serial" >&2 && exit 1; }
# An earlier attempt may still be writing.
exec 9<"$device"
flock 9
# A store from a backup, or an older server, can leave a disk marked as new that has been used since.
if blkid --probe --match-tag TYPE --match-tag PTUUID --output value "$device" | grep --quiet .; then
  exit 0
fi
# Unlike what encryption makes of an unwritten disk, the header of a user's raw data can be compressed.
if [ "$raw" = true ] && [ "$(head --bytes 1M "$device" | gzip | wc --bytes)" -lt 1048576 ]; then
  exit 0
fi
if ! cmp --quiet --bytes 160M "$device" /dev/zero; then
  zero() { dd if=/dev/zero of="$device" bs=1M conv=notrunc,nocreat,fsync status=none "$@"; }
  zero seek=1 count=159
  zero count=1 # last, so that the next attempt still finds noise if this one is interrupted
fi
