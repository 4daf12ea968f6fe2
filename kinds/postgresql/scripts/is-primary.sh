#!/bin/sh
. scripts/common.sh
patroni /primary --max-time 2 --output /dev/null
