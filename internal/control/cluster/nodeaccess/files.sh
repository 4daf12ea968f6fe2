#!/bin/sh
# Prints the end of a log that has a file for each run of its program. Arguments: LINES FOLLOW PATTERN.
lines=$1 follow=$2
# shellcheck disable=SC2046,SC2086 # the pattern must expand, and the paths have no spaces
set -- $(ls -tr $3 2>/dev/null)
if [ $# -eq 0 ]; then
	echo "the program has not started yet; the log of kubelet may say why" >&2
	exit 1
fi
echo # tells the server that the log exists
tail --quiet --lines "$lines" "$@" | tail --lines "$lines"
shift $(($# - 1))
[ -z "$follow" ] || exec tail --lines 0 -F "$1"
