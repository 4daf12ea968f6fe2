#!/bin/sh
. scripts/api.sh
exec 2>/dev/null
if ! request "" GET https://127.0.0.1:4646/v1/agent/health --max-time 3 >/dev/null; then
  if agent_answers >/dev/null; then echo no-leader; else echo nomad; fi
elif has_consul; then
  leader=$(consul GET status/leader --max-time 3) || echo consul
  [ "$leader" != '""' ] || echo no-leader
fi
