#!/bin/sh
# Makes a worker join again. It takes the script that joins, which reads standard input. A worker
# that the swarm has removed may still consider itself a member.
docker swarm leave --force </dev/null >/dev/null 2>&1
exec sh -c "$1"
