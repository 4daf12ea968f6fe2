#!/bin/sh
# Prints a client's metadata, without the keys that Nomad gives each client. The servers know it even if the client is down.
. scripts/api.sh
ids=$(client_ids "$PLEIAD_SUBJECT_NAME")
for id in $ids; do
  query nomad "node/$id" --compact-output '.Meta // {} | with_entries(select(.key | startswith("connect.") | not)) | select(length > 0)'
done
