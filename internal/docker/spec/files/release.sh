#!/bin/sh
# Takes the name of a volume, the path of its disk, the disk's serial number and the container's id.
# It gives up the disk, unless the container runs.
set -eu
own=/var/lib/docker/volumes/$1/_data
if [ -L "$own" ]; then
  # From here on the container cannot start. The Engine answers only after a start that is under way.
  ln -sfn /nonexistent "$own"
  running=$(curl --silent --fail --unix-socket /run/docker.sock "http://engine/containers/$4/json" | jq .State.Running)
  if [ "$running" != false ]; then
    ln -sfn "$2/data" "$own"
    echo "its container is running" >&2
    exit 1
  fi
fi
[ -n "$3" ] || exit 0 # the host has mounted it
sed -i "\| $2 |d" /etc/fstab
sync /etc/fstab
! mountpoint --quiet "$2" || umount "$2"
