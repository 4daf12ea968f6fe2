#!/bin/sh
# Takes the path of a data disk, and fails unless it has room for a second copy of the data.
. scripts/measure.sh
measure "$1" "$(quota_of "$1")" || exit
data=$(du --summarize --block-size 1K --exclude .pleiad "$1" 2>/dev/null | cut -f 1)
[ $((data + size / 16)) -gt "$free" ] || exit 0
echo "error: $((free / 1024)) MB are free, too little for a copy of $((data / 1024)) MB; enlarge the disks with 'pleiad cluster update NAME --data-disk-size GB'" >&2
exit 1
