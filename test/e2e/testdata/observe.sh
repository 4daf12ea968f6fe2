#!/bin/sh
# Takes a number, and runs the checks in a node's plan that often.
checks=$(jq -r '.observe[]? | .argv | "timeout 20 " + @sh' /var/lib/pleiad/plan.json)
for _ in $(seq "$1"); do
  sh -c "$checks" >/dev/null 2>&1 || true
done
