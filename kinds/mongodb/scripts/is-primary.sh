#!/bin/sh
. scripts/state.sh
[ "$state" = primary ]
