#!/bin/sh
# A successor continues as the same voter.
[ "$PLEIAD_SUBJECT_REPLACED" = true ] || exec kafka-admin demote "$PLEIAD_SUBJECT_ADDRESS"
