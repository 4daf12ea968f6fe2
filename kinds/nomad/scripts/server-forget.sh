#!/bin/sh
# Marks a server as gone for good. A leader may have added it again since it was demoted.
. scripts/demote.sh
within 30 nomad PUT "agent/force-leave?node=$PLEIAD_SUBJECT_NAME.global&prune=true"
forget_in_consul "$PLEIAD_SUBJECT_NAME"
