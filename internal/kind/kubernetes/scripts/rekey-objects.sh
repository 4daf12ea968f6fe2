#!/bin/sh
# Brings the objects in a cluster to its keys. Each argument names a piece of work, which can be repeated:
#   publish     puts the present CAs where pods and joining nodes find them
#   ca-trusted  restarts Pleiad's pods, which read the CAs only when they start
#   ca-used     restarts those of the add-ons in $CERTIFIED, which have new certificates
#   ca-dropped  makes extension API servers forget the old CAs
#   secrets     encrypts all Secrets with the key in use
#   tokens      issues a new token for each Secret whose token is no longer valid
set -e
ca=/etc/kubernetes/pki/ca.crt

publish() {
  info=$(kubectl --namespace kube-public get configmap cluster-info --ignore-not-found --output yaml)
  [ -z "$info" ] || printf '%s\n' "$info" | sed -E "/^ +certificate-authority-data: /s|: .*|: $(base64 --wrap 0 $ca)|" | kubectl replace --filename -

  for _ in $(seq 90); do
    [ "$(kubectl --namespace kube-system get configmap kube-root-ca.crt --output 'jsonpath={.data.ca\.crt}')" != "$(cat $ca)" ] || return 0
    sleep 2
  done
  echo "the controller manager has not updated the ConfigMap kube-root-ca.crt" >&2
  return 1
}

workloads() {
  kubectl get daemonsets,deployments,statefulsets --all-namespaces --selector "$1" \
    --output 'jsonpath={range .items[*]}{.metadata.namespace} {.kind}/{.metadata.name}{"\n"}{end}'
}

# restart SELECTOR waits for each workload in turn. One that does not come back may have been broken before, and has a condition.
restart() {
  list=$(workloads "$1")
  echo "$list" | while read -r namespace name; do
    [ -n "$name" ] || continue
    kubectl --namespace "$namespace" patch "$name" --field-manager pleiad-keys \
      --patch "{\"spec\": {\"template\": {\"metadata\": {\"annotations\": {\"pleiad.io/ca\": \"$CA\"}}}}}"
    kubectl --namespace "$namespace" rollout status "$name" --timeout 4m || true
  done
}

# The API server stores even an unchanged object again if another key has encrypted it. Unlike an update, a patch meets no conflict.
secrets() {
  list=$(kubectl get secrets --all-namespaces --output go-template --template \
    '{{range .items}}{"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": "{{.metadata.namespace}}", "name": "{{.metadata.name}}"}}{{"\n"}}{{end}}')
  [ -n "$list" ] || return 0
  errors=$(echo "$list" | kubectl patch --filename - --type merge --patch '{}' 2>&1 >/dev/null) && return
  echo "$errors" | grep -v -e '^Error from server (NotFound)' -e '^Warning:' >&2 || [ -z "$errors" ] || return 0
  return 1
}

# A token names its key in its header. The controller manager fills in a missing one.
tokens() {
  keys=$(kubectl get --raw /openid/v1/jwks)
  list=$(kubectl get secrets --all-namespaces --field-selector type=kubernetes.io/service-account-token --output go-template --template \
    '{{range .items}}{{if .data.token}}{{.metadata.namespace}} {{.metadata.name}} {{.data.token}}{{"\n"}}{{end}}{{end}}')
  echo "$list" | while read -r namespace name token; do
    [ -n "$token" ] || continue
    key=$(echo "$token" | base64 --decode | sed -n '1s/\..*/==/p' | tr _- /+ | base64 --decode 2>/dev/null | sed -n 's/.*"kid":\("[^"]*"\).*/\1/p')
    case $keys in
      *"${key:-unknown key}"*) ;;
      *) kubectl --namespace "$namespace" patch secret "$name" --patch '{"data": {"token": null}}' ;;
    esac
  done
}

for work; do
  case $work in
    publish) publish ;;
    ca-trusted)
      restart pleiad.io/system
      restart pleiad.io/add-on
      ;;
    ca-used) [ -z "$CERTIFIED" ] || restart "pleiad.io/add-on in ($CERTIFIED)" ;;
    # API servers only ever add CAs to this ConfigMap, and create it again at once.
    ca-dropped) kubectl --namespace kube-system delete configmap extension-apiserver-authentication --ignore-not-found ;;
    secrets) secrets ;;
    tokens) tokens ;;
  esac
done
