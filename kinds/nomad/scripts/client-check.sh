#!/bin/sh
. scripts/api.sh
exec 2>/dev/null
if ! error=$(nomad GET "node/$(cat /var/lib/nomad/client/client-id)" --max-time 3 2>&1 >/dev/null); then
  case $error in
    *"Permission denied"* | *"not found"*) echo unknown ;;
    *) if agent_answers >/dev/null; then echo no-server; else echo nomad; fi ;;
  esac
elif ! curl --silent --fail --max-time 3 --output /dev/null --unix-socket /run/docker.sock http://docker/_ping; then
  echo docker
elif has_consul && ! consul GET status/leader --max-time 3 >/dev/null; then
  echo consul
fi
