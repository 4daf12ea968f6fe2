#!/bin/sh
# Deletes the Node with the given name, and then its pods of DaemonSets. With "force" as the second
# argument, it does not wait for the Node's finalizers. STOPPED is set if the node no longer runs.
set -e

delete_node() {
  known=$(kubectl get node "$1" --ignore-not-found -o name)
  [ -n "$known" ] || return 0
  # Kubernetes would wait six minutes for a node that is gone to unmount its volumes. Pleiad never
  # attaches a disk twice, so they can move at once.
  [ -z "$VOLUMES" ] || kubectl patch node "$1" --subresource=status --type=merge -p '{"status":{"volumesInUse":null}}'
  if [ "$2" = force ]; then
    kubectl delete node "$1" --ignore-not-found --wait=false
    return
  fi
  kubectl delete node "$1" --ignore-not-found --timeout 10s && return
  finalizers=$(kubectl get node "$1" --ignore-not-found -o go-template='{{if .metadata.deletionTimestamp}}{{range .metadata.finalizers}} {{.}}{{end}}{{end}}')
  [ -z "$finalizers" ] || echo "node $1 waits for its finalizers:$finalizers"
  return 1
}

# A drain does not stop the pods of DaemonSets. If MetalLB's pod dies with its machine, its peers refuse
# the next node of the same name, and two nodes claim each address. That node would also inherit the pods.
stop_daemons() {
  # shellcheck disable=SC2016 # a variable of the template
  pods=$(kubectl get pods --all-namespaces --field-selector "spec.nodeName=$1" -o go-template='
    {{- range $pod := .items}}{{range .metadata.ownerReferences}}{{if eq .kind "DaemonSet" -}}
      {"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "{{$pod.metadata.namespace}}", "name": "{{$pod.metadata.name}}"}}
    {{- end}}{{end}}{{end}}')
  [ -n "$pods" ] || return 0
  delete_pods() { echo "$pods" | kubectl delete --filename - --ignore-not-found "$@"; }
  { [ -z "$STOPPED" ] && delete_pods --timeout 10s; } || delete_pods --force --wait=false
}

delete_node "$@"
stop_daemons "$1" || true # a policy of the cluster's owner may refuse this
