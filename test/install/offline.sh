#!/bin/sh
# Runs a command with no network but loopback, and ends all its processes and mounts with it.
exec unshare --net --pid --fork --kill-child --mount-proc sh -ec 'ip link set lo up; "$@"' sh "$@"
