#!/bin/bash
# Writes this node's part: NODE/schema.cql, and the files of a snapshot as NODE/KEYSPACE/TABLE-ID/FILE.
set -eo pipefail
. /usr/local/lib/cassandra/node.sh

folder=$(mktemp -d)

# A snapshot keeps its files from being deleted, and a backup that is killed leaves one.
delete_snapshots() { rm -rf /data/cassandra/data/*/*/snapshots/backup-*; }
delete_snapshots
trap 'delete_snapshots; rm -r "$folder"' EXIT

# describe prints the schema. A restored table gets a new id, or Cassandra would replay old writes into it.
describe() {
  for keyspace in $(keyspaces | sort); do
    echo "DESCRIBE KEYSPACE \"$keyspace\" WITH INTERNALS;"
  done | cql | sed --null-data --regexp-extended 's/WITH ID = [0-9a-f-]{36}\n +AND/WITH/g'
}

echo "CONSISTENCY QUORUM; INSERT INTO pleiad.marks (node, mark) VALUES ('$NAME', '$PLEIAD_MARK');" | cql >/dev/null

tag=backup-$(date +%s%N)
describe >"$folder/schema.cql"
saved=$(keyspaces | paste -sd ,)
call "$storage" 'takeSnapshot(java.lang.String,[Ljava.lang.String;)' "$tag" "${saved:+$saved,}pleiad"

# The indexes are built again when the data is loaded. The manifest comes last, to mark the end of its table.
cd /data/cassandra/data
find -- */*/snapshots/"$tag" -maxdepth 1 -type f ! -name schema.cql ! -name '*-SAI+*' \( ! -path 'pleiad/*' -o -path 'pleiad/marks-*' \) |
  sed 's,/manifest.json$,/~,' | LC_ALL=C sort | sed 's,/~$,/manifest.json,' >"$folder/files"

tar --create --transform "s,^,$NAME/,;s,/snapshots/$tag/,/," --directory "$folder" schema.cql --directory "$PWD" --files-from "$folder/files"
