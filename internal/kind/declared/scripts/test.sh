#!/bin/sh
# Takes the command of a restore test. It prints nothing if the test has passed, and the reason if it cannot run.
# The backup is then at least read, which shows a damaged file.
said=$("$@")
status=$?
[ $status = 75 ] || exit $status

for id in $BACKUPS; do
  pleiad-agent backup "$id" >/dev/null || exit
done
echo "${said:-its script has declined}" | tail -n 1
