#!/bin/sh
# A successor continues as the same DataNode. If the node had begun to leave, its mark would drain the next one with that address.
if [ "$PLEIAD_SUBJECT_REPLACED" = true ]; then
  exec hadoop-admin admit "$PLEIAD_SUBJECT_ADDRESS"
fi

exec hadoop-admin forget "$PLEIAD_SUBJECT_ADDRESS"
