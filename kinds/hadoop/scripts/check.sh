#!/bin/bash
. scripts/state.sh
recall node

case $state in
  serving) ;;
  catching-up) echo "$state $detail" ;;
  no-quorum | no-manager | stalled) echo "$state" ;;
  silent) echo "$detail" ;;
  *)
    if [ "$(systemctl show --property NRestarts --value hadoop-namenode)" -ge 5 ]; then
      echo "its NameNode keeps failing"
    else
      echo "starting $(journalctl --unit 'hadoop-*node*' --lines 1 --output cat --quiet | cksum)" # they log their progress
    fi
    ;;
esac
