#!/bin/sh
# Prints what a node has, each with its number.
sum() { awk -v what="$1" '{ total[$1] += $2 } END { for (name in total) print what, name, int(total[name]) }'; }

# The journal has a limit of its own. Deeper folders count for their ancestor, because their names can change.
find / /data /run /tmp /dev/shm -xdev -path /usr -prune -o -path '*/log/journal' -prune -o -printf '%h\n' 2>/dev/null |
  cut -d / -f 1-5 | sed 's/ /_/g; s/^$/\//; s/$/ 1/' | sum files

ps -e -o comm= | sed 's/ /_/g; s/$/ 1/' | sum processes
cat /proc/[0-9]*/status 2>/dev/null | awk '$1 == "Name:" { name = $2 } $1 == "RssAnon:" { print name, $2 / 1024 }' | sum memory

# Open files on the data disk count by their folder, so that a kind can list them as expiring. Deleted ones never expire.
for process in /proc/[0-9]*; do
  find "$process/fd" -mindepth 1 -printf '%l\n' | awk -F / -v name="$(tr ' ' _ <"$process/comm")" '
    $2 == "data" && NF > 4 && !/ / { print name ":/data/" $3 "/" $4, 1; next }
    { print name, 1 }'
done 2>/dev/null | sum descriptors
echo "units $(systemctl list-units --all --no-legend | wc -l)"
echo "mounts $(wc -l </proc/1/mounts)"
