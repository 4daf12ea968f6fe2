#!/bin/sh
. scripts/common.sh
[ ! -e /data/postgresql/standby.signal ] # this runs every second, and a request is far more work
patroni /primary --max-time 2 --output /dev/null
