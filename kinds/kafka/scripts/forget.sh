#!/bin/sh
# A successor continues as the same broker.
[ "$PLEIAD_SUBJECT_REPLACED" = true ] || exec kafka-admin forget "$PLEIAD_SUBJECT_ADDRESS"
