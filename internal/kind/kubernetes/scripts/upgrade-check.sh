#!/bin/sh
# Prints the disruption budgets that allow no eviction, and the APIs with a date of removal that were
# used. It takes the URLs of all API servers, because each counts only its own requests.
set -e
ask() { kubectl --cache-dir /run/kubectl --request-timeout 20s "$@"; }

for server; do
  metrics=$(ask --server "$server" get --raw /metrics)
  # A report has room for few lines, so those that are removed soonest come first.
  printf '%s\n' "$metrics" | grep '^apiserver_requested_deprecated_apis{.*removed_release="[0-9]' | sort -t '"' -k 4,4V | head -n 10
done
budgets=$(ask get poddisruptionbudgets --all-namespaces -o jsonpath='{range .items[?(@.status.disruptionsAllowed==0)]}budget {.status.expectedPods} {.status.currentHealthy} {.status.desiredHealthy} {.metadata.namespace}/{.metadata.name} {.spec.unhealthyPodEvictionPolicy}{"\n"}{end}')
# These hold back no pod: they select none, or only unhealthy ones that they allow to evict.
printf '%s\n' "$budgets" | grep -vE '^budget 0 |^budget [0-9]+ 0 .* AlwaysAllow$' | head -n 20
