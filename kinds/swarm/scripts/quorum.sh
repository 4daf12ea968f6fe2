#!/bin/sh
# A manager passes this request on to the leader. One that is cut off keeps answering for half a minute,
# but knows within seconds that it cannot reach the others.
managers=$(curl --silent --fail --max-time 1 --unix-socket /run/docker.sock \
  --get --data-urlencode 'filters={"role":["manager"]}' http://docker/nodes) || exit
count() { printf %s "$managers" | grep -o "\"Reachability\":\"$1\"" | wc -l; }
[ "$(count reachable)" -gt "$(count unreachable)" ]
