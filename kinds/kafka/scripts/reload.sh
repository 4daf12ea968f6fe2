#!/bin/sh
# On a node that does not serve, kafka-tend does the same later.
. scripts/state.sh
! serves || exec kafka-admin reload
