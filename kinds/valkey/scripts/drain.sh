#!/bin/sh
. scripts/common.sh
[ "$(primary 127.0.0.1)" = "$PLEIAD_SUBJECT_ADDRESS" ] || exit 0
. scripts/promote.sh
