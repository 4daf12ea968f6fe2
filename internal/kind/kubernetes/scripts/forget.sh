#!/bin/sh
# Deletes the Node with the given name. With "force" as the second argument, it does not wait for
# the Node's finalizers.
set -e
known=$(kubectl get node "$1" --ignore-not-found -o name)
[ -n "$known" ] || exit 0
# Kubernetes would wait six minutes for a node that is gone to unmount its volumes. Pleiad never
# attaches a disk twice, so they can move at once.
[ -z "$VOLUMES" ] || kubectl patch node "$1" --subresource=status --type=merge -p '{"status":{"volumesInUse":null}}'
[ "$2" != force ] || exec kubectl delete node "$1" --ignore-not-found --wait=false
kubectl delete node "$1" --ignore-not-found --timeout 10s && exit 0
finalizers=$(kubectl get node "$1" --ignore-not-found -o go-template='{{if .metadata.deletionTimestamp}}{{range .metadata.finalizers}} {{.}}{{end}}{{end}}')
[ -z "$finalizers" ] || echo "node $1 waits for its finalizers:$finalizers"
exit 1
