#!/bin/sh
set -e
. scripts/lib.sh

workers ALIVE | grep -qxF "$PLEIAD_ADDRESS"
