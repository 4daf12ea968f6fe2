#!/bin/sh
# Takes the path of a data disk's file system and the disk's size in bytes, and lets the first fill the second.
set -e
device=$(findmnt --noheadings --output SOURCE --mountpoint "$1")
rescan=/sys/class/block/${device##*/}/device/rescan
[ ! -e "$rescan" ] || echo 1 >"$rescan"
size=$(blockdev --getsize64 "$device")
[ "$size" -ge "$2" ] || { echo "error: $device has only $size of $2 bytes" >&2 && exit 1; }
resize2fs "$device"
