#!/bin/sh
# Prints how many of the records that load.sh has written are not in a topic.
set -e

timeout 300 kcat -C -t "$1" -e -q >/tmp/found
sort -u /tmp/found >/tmp/sorted
sort /acknowledged | comm -23 - /tmp/sorted | wc -l
