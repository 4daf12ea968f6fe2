#!/bin/bash
set -e
. scripts/state.sh
recall node
[ "$state" = serving ] || [ "$state" = stalled ]
