#!/bin/bash
# Reads a backup: a tar archive from each node, one after another. It needs node.sh.

# read_schema ID reads a whole backup, and prints the statements that create its keyspaces. The nodes must agree on them.
read_schema() (
  set -eo pipefail
  folder=$(mktemp -d)
  trap 'rm -r "$folder"' EXIT

  pleiad-agent backup "$1" | tar --extract --ignore-zeros --directory "$folder" --wildcards --no-wildcards-match-slash '*/schema.cql'
  [ "$(sha256sum "$folder"/*/schema.cql | cut -d ' ' -f 1 | uniq | wc -l)" = 1 ] ||
    fail "the schema changed while the backup was taken; choose another backup"

  schemas=("$folder"/*/schema.cql)
  cat "${schemas[0]}"
)

# load_data ID FOLDER sends a backup's data to the cluster, through a folder that it deletes.
load_data() (
  set -eo pipefail
  export STAGE=$2
  rm -rf "$STAGE"
  mkdir "$STAGE"
  trap 'rm -rf "$STAGE"' EXIT

  pleiad-agent backup "$1" | tar --extract --ignore-zeros --to-command /usr/local/sbin/cassandra-load
)
