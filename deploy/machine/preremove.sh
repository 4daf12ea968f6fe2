#!/bin/sh
# Refuses to remove the package from a machine that has a node or disks.
set -eu

if [ "$1" = remove ] && [ -d /run/systemd/system ] && [ -d /var/lib/pleiad-machine ]; then
  pleiad-machine leave
fi
