#!/bin/sh
# Takes a node image and a directory, and unpacks the image's programs into DIRECTORY/root.
set -eu
mkdir -p "$2"
tar --extract --file "$1" --directory "$2" lxd/rootfs.squashfs
unsquashfs -quiet -no-progress -dest "$2/root" "$2/lxd/rootfs.squashfs" bin lib lib64 usr/bin usr/lib/x86_64-linux-gnu usr/lib64 usr/local >&2
