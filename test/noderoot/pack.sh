#!/bin/sh
# Takes a root file system and programs in it, and prints a tar file with them and their libraries.
# Busybox gets a link for each of its commands.
set -eu
root=$1 layer=$(mktemp -d)
shift
trap 'rm -rf "$layer"' EXIT
mkdir -m 1777 "$layer/tmp"
mkdir "$layer/bin"
chmod 755 "$layer"
for program; do
  cp "$root$program" "$layer/bin/"
  for library in $(chroot "$root" /lib64/ld-linux-x86-64.so.2 --list "$program" | grep -o '/lib[^ ]*'); do
    chroot "$root" cat "$library" | install -D /dev/stdin "$layer$library"
  done
done
if [ -e "$layer/bin/busybox" ]; then
  chroot "$layer" /bin/busybox --list | grep -vx busybox | xargs -I {} ln -s busybox "$layer/bin/{}"
fi
tar --create --directory "$layer" .
