#!/bin/sh
. scripts/api.sh
ids=$(client_ids "$PLEIAD_SUBJECT_NAME")
for id in $ids; do nomad POST "node/$id/drain" --data '{"DrainSpec": null, "MarkEligible": true}' >/dev/null; done
