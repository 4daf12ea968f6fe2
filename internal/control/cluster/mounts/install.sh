#!/bin/sh
# Stores its input as the program FILE, whose name is its SHA-256, in place of earlier ones.
# Usage: install.sh FILE
set -eu
file=$1 home=${1%/*}

install -d -m 700 "$home"
find "$home" -maxdepth 1 -type f -mmin +1440 -delete
new=$(mktemp "$home/new.XXXXXX")
trap 'rm -f "$new"' EXIT

cat >"$new"
echo "${file##*/}  $new" | sha256sum --check --quiet
chmod 700 "$new"
"$new" version >/dev/null
sync "$new"
mv "$new" "$file"
