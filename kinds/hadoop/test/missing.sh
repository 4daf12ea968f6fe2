#!/bin/sh
# Prints how many of the numbers that load.sh has written are not in a folder.
set -e

hdfs dfs -cat "/$1/*" >/tmp/found
sort -u /tmp/found >/tmp/sorted
sort /acknowledged | comm -23 - /tmp/sorted | wc -l
