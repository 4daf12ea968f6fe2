#!/bin/sh
# Loads a backup, and looks for the mark of backup.sh.
set -e
. scripts/trial.sh
work=$PLEIAD_SCRATCH/work

prepare_trial
pleiad-agent backup "$PLEIAD_BACKUP_ID" >"$work/dump.rdb"
start_trial 10000 || { echo "the node has too little free memory for a second copy of the data" && exit 75; }

if grep -qxF "$PLEIAD_MARK" /run/valkey-mark; then
  [ "$(trial fcall_ro pleiad_mark 0)" = "$PLEIAD_MARK" ] || fail "the restored data does not have the mark of its backup"
fi
