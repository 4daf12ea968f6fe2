#!/bin/bash
. scripts/state.sh
recall namenode
[ "$state" = active ]
