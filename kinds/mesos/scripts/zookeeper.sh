#!/bin/sh
# The start of ZooKeeper's scripts.
set -e

# ask sends a four-letter command to the server at an address.
# shellcheck disable=SC2016 # for bash
ask() { timeout 3 bash -c 'exec 3<>"/dev/tcp/$1/2181" && echo "$2" >&3 && cat <&3' bash "$@"; }

# serves succeeds if a server is in touch with a quorum. "ruok" would succeed without one.
serves() { ask "$1" srvr | grep -Eq '^Mode: (leader|follower)'; }
