#!/bin/sh
# shellcheck disable=SC2034 # other scripts use the variables
data=/data/postgresql

# An image can have several major versions. bin has the programs for the node's data, or the newest while there is none.
for bin in /usr/lib/postgresql/*/bin; do [ ! -x "$bin/postgres" ] || newest_bin=$bin; done
bin=$newest_bin
if read -r major 2>/dev/null <$data/PG_VERSION; then bin=/usr/lib/postgresql/$major/bin; fi

# This folder has an empty file for each part of the log that the node has given up on.
dropped=/var/lib/postgresql/dropped
# This file exists from the start of a promotion until the node has a role.
promoting=/var/lib/postgresql/promoting

# A restored or recovered database has the system identifier of the original, and can reuse its timelines.
# Its lineage tells them apart: that is the id of the restore or the recovery, or 0. Later ones are larger.
lineage_of() { if [ -e "$1/pleiad.lineage" ]; then cat "$1/pleiad.lineage"; else echo 0; fi; }
identifier_of() { "$bin/pg_controldata" "$1" 2>/dev/null | awk '/system identifier/ { print $NF }'; }
