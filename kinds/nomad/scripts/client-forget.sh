#!/bin/sh
# Purging a client makes Nomad replace the allocations that it still has.
. scripts/api.sh
ids=$(client_ids "$PLEIAD_SUBJECT_NAME")
for id in $ids; do nomad POST "node/$id/purge" >/dev/null; done
forget_in_consul "$PLEIAD_SUBJECT_NAME"
