#!/bin/sh
# Takes the name of a volume and the path of its mounted disk, and points the Engine's volume there. A
# link survives a reboot, and keeps the container from starting if the disk is missing.
set -eu
own=/var/lib/docker/volumes/$1/_data data=$2/data
is_empty() { [ -z "$(ls -A "$1")" ]; }
if [ ! -L "$own" ]; then
  # The Engine has filled the directory from the image, as it does for any new volume.
  if [ ! -d "$data" ] || { is_empty "$data" && ! is_empty "$own"; }; then
    rm -rf "$2/new"
    cp -a "$own" "$2/new"
    mv -T "$2/new" "$data"
    sync --file-system "$data"
  fi
  rm -rf "$own"
fi
ln -sfn "$data" "$own"
sync "${own%/*}"
