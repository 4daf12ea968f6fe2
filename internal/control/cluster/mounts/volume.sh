#!/bin/sh
# Runs restic on a volume, in a mount namespace of its own.
# Usage: volume.sh backup|restore files|block PATH SERIAL RESTIC ARGUMENT...
# The input has the repository, its password, and the certificates of the server.
set -eu
action=$1 mode=$2 path=$3 serial=$4 restic=$5
shift 5

fail() {
  echo "$1" >&2
  exit 1
}

# await repeats a command while the node has yet to notice a new disk.
await() {
  for _ in $(seq 300); do
    ! "$@" || return 0
    sleep 0.1
  done
  fail "the node does not see the volume"
}

find_device() {
  for disk in /sys/block/*; do
    if cat "$disk/device/vpd_pg80" "$disk/device/serial" 2>/dev/null | tr -d '\000 \n' | grep -qai -- "$serial\$"; then
      device=/dev/${disk##*/}
      return 0
    fi
  done
  return 1
}

# mount_volume leaves the folder empty for a disk that no pod has used yet.
mount_volume() {
  if [ -z "$serial" ]; then
    await mountpoint -q "$path"
    mount --bind "$path" volume
  elif [ "$action" = restore ]; then
    mkfs.ext4 -q -F -m0 "$device"
    mount -t ext4 "$device" volume
  elif ! cmp -s -n 160M "$device" /dev/zero; then
    mount -t ext4 "$device" volume 2>/dev/null || mount -t ext4 -o ro "$device" volume
  fi
}

read -r RESTIC_REPOSITORY
read -r RESTIC_PASSWORD
home=${restic%/*}
for old in "$home"/work.*; do
  [ -d "/proc/${old##*.}" ] || rm -rf "$old"
done

work=$home/work.$$
mkdir -p "$work" /run/pleiad-restic/volume
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
cat >"$work/ca.pem"

unset HTTPS_PROXY https_proxy
export RESTIC_REPOSITORY RESTIC_PASSWORD RESTIC_PROGRESS_FPS=0.5 RESTIC_CACHE_DIR="$work" TMPDIR="$work"
set -- nice "$restic" --cacert "$work/ca.pem" "$@"

cd /run/pleiad-restic
[ -z "$serial" ] || await find_device
case $action/$mode in
  backup/block) "$@" --stdin --stdin-filename volume <"$device" ;;
  restore/block)
    "$@" /volume >"$device"
    sync "$device"
    ;;
  backup/files)
    mount_volume
    "$@" volume
    ;;
  restore/files)
    mount_volume
    "$@" --target .
    sync -f volume
    umount volume
    ;;
esac
