#!/bin/bash
# recall NAME sets $state and $detail to what hadoop-watch has last seen, or to nothing if that is too old. It starts no program,
# because some scripts run every second.
recall() {
  read -r expiry state detail 2>/dev/null <"/run/hadoop/seen/$1" && [ "$expiry" -ge "$EPOCHSECONDS" ] || state='' detail=''
  export state detail
}
