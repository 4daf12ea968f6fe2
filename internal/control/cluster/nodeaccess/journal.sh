#!/bin/sh
# Prints the end of the journal. Arguments: LINES FOLLOW UNIT, of which the last two may be empty.
# For an unknown unit, it lists the known ones on the standard error and exits with 64.
lines=$1 follow=$2 unit=$3
set -- --no-pager --quiet --all --utc --output short-iso
if [ -n "$unit" ]; then
	set -- "$@" "--unit=$unit"
	if [ -z "$(journalctl "$@" --lines 1 2>/dev/null)" ] && ! systemctl cat -- "$unit" >/dev/null 2>&1; then
		journalctl --field _SYSTEMD_UNIT | sed -n 's/\.service$//p' >&2
		exit 64
	fi
fi
echo # tells the server that the log exists
exec journalctl "$@" --lines "$lines" ${follow:+--follow}
