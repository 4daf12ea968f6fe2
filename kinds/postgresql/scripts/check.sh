#!/bin/sh
. scripts/common.sh
if [ "$PLEIAD_ROLE" = server ] && ! etcdctl --command-timeout 3s get health >/dev/null 2>&1; then
  echo no-quorum
  exit
fi
case $(state 2>/dev/null) in
  serving) ;;
  stale) echo stale ;;
  running) echo it does not follow a primary ;;
  "") echo its Patroni does not answer ;;
  *) echo its PostgreSQL does not run ;;
esac
