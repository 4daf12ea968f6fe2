#!/bin/sh
# The other scripts start with these functions.
# shellcheck disable=SC2034

# quota_of PATH prints the directory in which the kernel shows the btrfs quota of a file system, if it
# has one. On btrfs, a container sees the size of its host's whole pool instead of its own limit.
quota_of() {
  findmnt --noheadings --nofsroot --types btrfs --output SOURCE,OPTIONS --mountpoint "$1" | {
    read -r device options || exit 0
    id=${options##*subvolid=}
    for member in /sys/fs/btrfs/*/devices/*; do
      name=$(cat "$member/dm/name" 2>/dev/null) || name=${member##*/}
      [ "$name" != "${device##*/}" ] || echo "${member%/devices/*}/qgroups/0_${id%%,*}"
    done
  }
}

# measure PATH QUOTA sets size and free in KiB, and percent to the use of whatever runs out first.
measure() {
  figures=$(stat --file-system --format '%S %b %f %a %c %d' "$1") || return
  # shellcheck disable=SC2086 # a list
  set -- $figures "$2"
  size=$((($2 - $3 + $4) * $1 / 1024)) free=$(($4 * $1 / 1024)) percent=0
  note_use $((size - free)) "$size"
  note_use $(($5 - $6)) "$5"
  for counter in referenced exclusive; do
    [ -r "$7/max_$counter" ] || continue
    read -r limit <"$7/max_$counter"
    [ "$limit" != 0 ] || continue
    read -r used <"$7/$counter"
    read -r unwritten <"$7/rsv_data"
    size=$((limit / 1024)) used=$(((used + unwritten) / 1024))
    [ "$free" -le $((size - used)) ] || free=$((size - used))
    note_use "$used" "$size"
  done
}

# note_use USED TOTAL raises percent.
note_use() { [ "$2" = 0 ] || [ "$percent" -ge $((100 * $1 / $2)) ] || percent=$((100 * $1 / $2)); }
