#!/bin/sh
# Boots the system in the directory $2 as the container $1, whose only link is to the bridge $3.
# The container ends when the input closes, which also happens if the test is killed.
set -eu

# Without systemd on this machine, nobody else gives the container a control group.
groups=
for hierarchy in /sys/fs/cgroup /sys/fs/cgroup/unified /sys/fs/cgroup/systemd; do
  if [ -e "$hierarchy/cgroup.procs" ]; then
    mkdir -p "$hierarchy/$1"
    groups="$groups $hierarchy/$1"
  fi
done

# Debian 13's systemd needs control groups v2. It works without controllers, so the empty v2 hierarchy
# of a machine with v1 is enough.
(
  for group in $groups; do echo 0 >"$group/cgroup.procs"; done
  SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 exec systemd-nspawn --boot --machine "$1" --directory "$2" --network-bridge "$3" \
    --register=no --keep-unit --notify-ready=yes --console=passive --link-journal=no --resolv-conf=off
) &
read -r _ || true
kill "$!" || true
wait
# shellcheck disable=SC2086 # one word for each group
find $groups -depth -type d -delete
