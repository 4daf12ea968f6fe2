#!/bin/sh
# Takes the path, the mode and the owner of a file, and writes standard input to it.
set -e
mkdir -p "${1%/*}"
(umask 077 && cat >"$1.new")
chown "$3:" "$1.new"
chmod "$2" "$1.new"
sync "$1.new"
mv "$1.new" "$1"
