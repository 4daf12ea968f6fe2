#!/bin/sh
# Writes to the file system in $1 as a database does, and reads the bytes back from the disk.
set -eu

head --bytes 8M /dev/urandom >/run/pleiad-trial
dd if=/run/pleiad-trial of="$1/trial" bs=1M conv=fsync status=none
dd if="$1/trial" iflag=nocache count=0 status=none # drops the file from the cache
cmp /run/pleiad-trial "$1/trial" >&2
