#!/bin/sh
# Takes a file with options for curl, and a command that prints metrics. It sends them, and prints
# nothing unless that fails. The messages never vary, because each new one is a write to the server's store.
options=$1 && shift
metrics=$(timeout 15 "$@" 2>/dev/null) || echo "it cannot collect all its metrics"
status=$(printf '%s\n' "$metrics" | curl --silent --noproxy '*' --max-time 8 --config "$options" --header 'Content-Type: text/plain' \
  --data-binary @- --output /dev/null --write-out '%{http_code}')
case $status in
  2??) ;;
  000) echo "it cannot reach the monitoring store" ;;
  *) echo "the monitoring store answers with status $status" ;;
esac
