#!/bin/sh
# Succeeds while the node's Engine answers.
exec curl --silent --fail --max-time 2 --output /dev/null --unix-socket /run/docker.sock http://docker/_ping
