#!/bin/sh
# Takes a command that can decline, such as a restore test. It prints nothing if that has passed, and the reason if it
# has declined. The backups of a test are then at least read, which shows a damaged file.
said=$("$@")
status=$?
[ $status = 75 ] || exit $status

for id in $BACKUPS; do
  pleiad-agent backup "$id" >/dev/null || exit
done
echo "${said:-its script has declined}" | tail -n 1
