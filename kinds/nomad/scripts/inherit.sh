#!/bin/sh
# Gives a client the metadata on standard input. Keys from its own configuration keep their values.
. scripts/api.sh
inherited=$(jq --slurp --compact-output add)
ids=$(client_ids "$PLEIAD_SUBJECT_NAME")
for id in $ids; do
  change=$(query nomad "node/$id" --compact-output --argjson inherited "$inherited" '{Meta: ($inherited + .Meta | with_entries(select(.key | in($inherited))))}')
  nomad POST "client/metadata?node_id=$id" --data "$change" >/dev/null
done
