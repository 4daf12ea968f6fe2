#!/bin/sh
# Sets the files of a data disk aside, so that the node copies the data from the others. It takes the
# disk's path, the units that use it, and optionally a command that prepares the empty disk.
set -e
path=$1 units=$2
shift 2
# An interrupted run continues in the same folder, so that the files stay together.
aside=$path/.pleiad/damaged
mkdir -p "$aside/incomplete"
for unit in $units; do reversed="$unit ${reversed:-}"; done
for unit in ${reversed:-}; do systemctl stop "$unit"; done
find "$path" -mindepth 1 -maxdepth 1 ! -name .pleiad -exec mv --backup=numbered --target-directory "$aside/incomplete" {} +
mv --backup=numbered --no-target-directory "$aside/incomplete" "$aside/$(date --utc +%Y%m%d-%H%M%S)"
sync --file-system "$path"
"$@"
for unit in $units; do
  systemctl reset-failed "$unit" || true
  systemctl start "$unit"
done
