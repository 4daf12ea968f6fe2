#!/bin/sh
# Takes the path of a data disk and a command. It keeps a reserve on the disk in four pieces, and
# frees one whenever the software is about to run out of space. The command gets the disk's level.
. scripts/measure.sh
path=$1 && shift
reserve=$path/.pleiad/reserve quota=$(quota_of "$path")
level=normal told='' rounds=0

# look sets piece to the size of a piece, held to their number, and left to the space with them.
look() {
  measure "$path" "$quota" || exit
  piece=$((size / 64)) held=0
  [ $piece -ge 32768 ] || piece=32768
  [ $piece -le 262144 ] || piece=262144
  while [ -e "$reserve/$held" ]; do held=$((held + 1)); done
  left=$((free + held * piece))
}

add_piece() {
  mkdir -p "$reserve"
  # ZFS cannot allocate in advance, and would compress zeros.
  if [ "$(stat --file-system --format %T "$path")" = zfs ]; then
    head --bytes "${piece}K" /dev/urandom >"$reserve/new"
  else
    fallocate --length "${piece}K" "$reserve/new"
  fi && mv "$reserve/new" "$reserve/$held"
  rm -f "$reserve/new"
}

while :; do
  look
  # Some file systems count freed space only after a commit.
  [ $left -ge $((6 * piece)) ] || { sync --file-system "$path"; look; }
  if [ $left -ge $((8 * piece)) ]; then
    level=normal
  elif [ $left -lt $((2 * piece)) ]; then
    level=critical
  elif [ $left -lt $((6 * piece)) ] && [ $level = normal ]; then
    level=full
  fi

  if [ "$free" -lt $piece ] && [ $held -gt 0 ]; then
    rm "$reserve/$((held - 1))"
    sync --file-system "$path"
  elif [ "$free" -ge $((3 * piece)) ] && [ $held -lt 4 ]; then
    add_piece
  fi

  rounds=$((rounds + 1))
  [ $level = normal ] || [ $rounds -lt 15 ] || told=''
  if [ $level != "$told" ]; then
    told='' rounds=0
    timeout 10 "$@" $level && told=$level && echo "the level of $path is $level"
  fi
  sleep 1
done
