#!/bin/sh
# Writes numbered rows into a table until /running is deleted. /acknowledged gets the number of each that has succeeded.
. /test/client.sh
cql "CREATE TABLE trial.$1 (id int PRIMARY KEY)" >&2 || exit

: >/acknowledged
touch /running
failed=0

for first in $(seq 1 100 1000000); do
  [ -e /running ] || break

  seq "$first" $((first + 99)) | sed "s/.*/CONSISTENCY QUORUM; INSERT INTO trial.$1 (id) VALUES (&);/" >/tmp/load.cql
  if timeout 60 cqlsh --cqlshrc "$CQLSHRC" --file /tmp/load.cql >/dev/null 2>&1; then
    seq "$first" $((first + 99)) >>/acknowledged
  else
    failed=$((failed + 1))
  fi
  sleep 1
done

echo "$(wc -l </acknowledged) rows were acknowledged, and $failed batches of 100 had an error"
[ -s /acknowledged ]
