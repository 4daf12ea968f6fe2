#!/bin/sh
# shellcheck disable=SC2034 # other scripts use the variables
bin=/usr/lib/postgresql/17/bin data=/data/postgresql
# This folder has an empty file for each part of the log that the node has given up on.
dropped=/var/lib/postgresql/dropped

# A restored database has the system identifier of the original, and can reuse its timelines. Its
# lineage tells them apart: that is the id of the restore, or 0.
lineage_of() { if [ -e "$1/pleiad.lineage" ]; then cat "$1/pleiad.lineage"; else echo 0; fi; }
identifier_of() { $bin/pg_controldata "$1" 2>/dev/null | awk '/system identifier/ { print $NF }'; }
