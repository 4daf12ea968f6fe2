#!/bin/sh
# Makes a worker join again. A worker that the swarm has removed may still consider itself a member.
docker swarm leave --force </dev/null >/dev/null 2>&1
. scripts/join.sh
