#!/bin/sh
. scripts/mesos.sh
[ "$(metric "$PLEIAD_ADDRESS:5051" slave/registered)" = 1 ]
