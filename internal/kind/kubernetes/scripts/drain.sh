#!/bin/sh
# Drains a node. It takes the node's name and the options of kubectl drain. A node that the cluster
# does not know needs no draining, but failing to ask the cluster is an error.
known=$(kubectl get node "$1" --ignore-not-found -o name) || exit 1
[ -n "$known" ] || exit 0
out=$(kubectl drain "$@" 2>&1) && exit 0
echo "$out"

# Users see the last line, so the reasons that they can act on come last.
echo "$out" | sed -n 's|.*waiting for pod "\([^"]*\)" in namespace "\([^"]*\)".*|pod \2/\1 is still terminating|p' | sort -u | head -n 5

# kubectl does not say which disruption budget or webhook prevents an eviction. The API server does.
echo "$out" | sed -n 's|.*evicting pods/"\([^"]*\)" -n "\([^"]*\)".*|\2 \1|p' | sort -u | head -n 5 | while read -r namespace pod; do
  answer=$(printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s"},"deleteOptions":{"dryRun":["All"]}}' "$pod" |
    kubectl create --raw "/api/v1/namespaces/$namespace/pods/$pod/eviction" --filename - --v 9 2>&1) && continue
  why=$(echo "$answer" | grep -o 'The disruption budget [^"\\]*' | head -n 1)
  echo "pod $namespace/$pod stays: ${why:-$(echo "$answer" | tail -n 1)}"
done
exit 1
