#!/bin/sh
# A primary that was cut off learns from its sentinel that it has been replaced.
. scripts/common.sh
reports 127.0.0.1 role:master
elected=$(primary 127.0.0.1) || exit 0
[ "$elected" = "$PLEIAD_ADDRESS" ]
