#!/bin/sh
# Runs the command line $2 in a container of the system in the directory $1. It shares this machine's
# network, to reach the Debian mirror, and starts no service.
set -eu

exec systemd-nspawn --quiet --directory "$1" --register=no --keep-unit --console=pipe --link-journal=no --as-pid2 \
  --capability=CAP_NET_ADMIN --resolv-conf=bind-host --bind-ro=/etc/hosts --setenv=DEBIAN_FRONTEND=noninteractive sh -ec "$2"
