#!/bin/sh
# Makes this Debian or Ubuntu machine join Pleiad. It can run again, as it does at each boot in some clouds.
set -eu
server='@SERVER@'
token='@TOKEN@'
packages='@PACKAGES@'

apt() { DEBIAN_FRONTEND=noninteractive apt-get --yes --quiet -o DPkg::Lock::Timeout=600 "$@"; }

if ! command -v pleiad-machine >/dev/null; then
  architecture=$(dpkg --print-architecture)
  read -r _ path checksum <<END
$(echo "$packages" | grep "^$architecture ")
END
  [ -n "$path" ] || { echo "the server has no package for $architecture" >&2 && exit 1; }

  apt update || true # the installation says what is missing
  command -v curl >/dev/null || apt install curl
  file=$(mktemp --suffix .deb)
  trap 'rm -f "$file"' EXIT
  # The machine does not know the server's CA yet, so the checksum vouches for the package.
  curl --fail --silent --show-error --insecure --max-time 900 --retry 10 --retry-all-errors --output "$file" "$server$path"
  echo "$checksum  $file" | sha256sum --check --quiet
  apt install "$file"
fi

echo "$token" | pleiad-machine join "$server"
