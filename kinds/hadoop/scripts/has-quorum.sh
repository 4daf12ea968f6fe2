#!/bin/bash
# A NameNode that is cut off believes that it is active until it writes.
set -e
. scripts/state.sh
recall zookeeper
[ "$state" = serving ]
