#!/bin/bash
# Writes a mark into the live database, and waits until the change log has it.
. scripts/common.sh
. scripts/handover.sh
[ -n "$PLEIAD_MARK" ] || exit 0

has_mark() { saved=$(pleiad-agent changes await) && [[ ! $saved < $file ]]; }

ask "$PLEIAD_ENDPOINT" "UPDATE pleiad.mark SET mark = '$PLEIAD_MARK'" >/dev/null
file=$(ask "$PLEIAD_ENDPOINT" "SELECT pg_walfile_name(pg_create_restore_point('pleiad-$PLEIAD_MARK') - 1)")
until has_mark; do
  ((SECONDS < 300)) || { echo "the change log has not saved the last five minutes" >&2 && exit 1; }
  sleep 2
done
