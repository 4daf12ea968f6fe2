#!/bin/sh
# Installs a Debian 13 with Wine into the directory $1, from this machine's mirror, unless it is there.
set -eu
[ ! -d "$1" ] || exit 0

# shellcheck disable=SC2016 # apt expands it
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
mkdir -p "$(dirname "$1")"
apt-config dump Acquire::http Acquire::https >"$1.apt.conf"

rm -rf "$1.new"
mmdebstrap --quiet --variant=minbase --aptopt="$1.apt.conf" --include=wine,wine64 trixie "$1.new" "$mirror"
mv "$1.new" "$1"
