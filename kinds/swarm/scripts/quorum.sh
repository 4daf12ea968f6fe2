#!/bin/sh
# A manager passes this request on to the leader.
exec curl --silent --fail --max-time 1 --output /dev/null --unix-socket /run/docker.sock http://docker/swarm
