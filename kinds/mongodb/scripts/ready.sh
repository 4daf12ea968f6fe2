#!/bin/sh
. scripts/state.sh
[ "$state" = primary ] || [ "$state" = standby ]
