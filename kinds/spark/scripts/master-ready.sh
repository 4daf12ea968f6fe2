#!/bin/sh
set -e
. scripts/lib.sh

status "$PLEIAD_ADDRESS:8080" | grep -q '"status" *: *"ALIVE"'
