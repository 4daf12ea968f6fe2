#!/bin/bash
. scripts/state.sh
recall namenode

case $state in
  active) echo primary ;;
  standby) echo standby ;;
  *) echo journal ;;
esac
