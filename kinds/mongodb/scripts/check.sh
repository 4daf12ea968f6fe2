#!/bin/sh
. scripts/state.sh

case $state in
  primary | standby) ! grep -qsx 'full\|critical' /run/mongodb-space || echo full ;;
  copying | catching-up) echo "$state $detail" ;;
  no-primary | removed | stale) echo "$state" ;;
  *)
    if [ -e /data/mongodb/pleiad.damaged ]; then
      echo damaged
    elif pid=$(pgrep --exact --oldest mongod) && [ "$(cat /run/mongodb/answered 2>/dev/null)" != "$pid" ]; then
      echo "starting $(journalctl --unit mongod --lines 1 --output cat --quiet | cksum)" # it logs its progress
    else
      echo "its MongoDB does not answer"
    fi
    ;;
esac
