#!/bin/sh
. scripts/common.sh
state=$(state)
[ "$state" != serving ] || exit 0
[ "$state" != stale ] || recopy # a predecessor's data disk can be too old
echo "PostgreSQL does not serve yet; its state is '$state'" >&2
exit 1
