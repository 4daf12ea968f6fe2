#!/bin/sh
# A successor continues as the same DataNode.
[ "$PLEIAD_SUBJECT_REPLACED" = true ] || exec hadoop-admin forget "$PLEIAD_SUBJECT_ADDRESS"
