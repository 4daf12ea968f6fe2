#!/bin/sh
# Takes NAME=ADDRESS/PORT for each node, and prints the names of those that accept no connection.
{
  for node; do
    { timeout 3 bash -c ": </dev/tcp/${node#*=}" 2>/dev/null || echo "${node%%=*}"; } &
  done
  wait
} | sort
