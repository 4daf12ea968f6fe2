#!/bin/bash
# Restores a backup as unpack.sh does, up to the mark of before-test.sh, and verifies all pages.
. scripts/common.sh
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh
. scripts/extract.sh
. scripts/replay.sh
set -o pipefail
work=$PLEIAD_SCRATCH/work new=$PLEIAD_SCRATCH/work/new

fail() { echo "$1" >&2 && exit 1; }

cd /
fetch
if [ -n "$PLEIAD_MARK" ]; then
  replay_changes --recovery_target_name="pleiad-$PLEIAD_MARK"
  [ "$(query 'SELECT mark FROM pleiad.mark')" = "$PLEIAD_MARK" ] || fail "the restored database does not have the mark that the test has written"
else
  replay || fail_replay
fi

stop_replay fast
"$bin/pg_checksums" --check --pgdata "$new" >/dev/null || fail "the restored database has damaged pages"
