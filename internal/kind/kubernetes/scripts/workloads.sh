#!/bin/sh
# Prints the users' workloads that have fewer ready pods than they want.
set -e
columns=K:.kind,N:.metadata.namespace,N:.metadata.name,W:.spec.replicas,R:.status.readyReplicas,W:.status.desiredNumberScheduled,R:.status.numberReady
all=$(kubectl --cache-dir /run/kubectl --request-timeout 15s get deployments,statefulsets,daemonsets --all-namespaces --no-headers \
  --selector '!pleiad.io/system,!pleiad.io/add-on' --output "custom-columns=$columns")
echo "$all" | awk '$4 + $6 > $5 + $7 { print $1, $2 "/" $3 }'
