#!/bin/sh
. scripts/state.sh
case $state in
  primary | standby) echo "$state" ;;
esac
