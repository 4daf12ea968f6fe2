#!/bin/sh
# Prints "unavailable NAME" for a dead APIService and "lost NAME" for each missing essential, and then runs the
# command in its arguments. If that fails while something is lost, it prints "blind". $SERVER is this node's API server,
# because the floating address depends on a role binding. $ROLES is a directory for copies of Kubernetes' default roles.
get() { kubectl --cache-dir /run/kubectl --request-timeout 4s --server "$SERVER" get "$@"; }
get_roles() { get --namespace kube-system clusterroles,clusterrolebindings,roles,rolebindings "$@"; }

# The API server creates its default roles only when it starts. Those that a user has changed get no
# copy, which could bring back a right that was revoked later.
copy_roles() {
  all=$(get_roles --selector kubernetes.io/bootstrapping=rbac-defaults --show-managed-fields --output yaml) || return
  mkdir -p "$ROLES.new/ClusterRole" "$ROLES.new/ClusterRoleBinding" "$ROLES.new/Role" "$ROLES.new/RoleBinding"
  printf '%s\n' "$all" | awk -v dir="$ROLES.new" '
    /^[^ ]/ {
      if (name && !changed) { file = dir "/" kind "/" name; printf "%s", text >file; close(file) }
      text = name = changed = ""
    }
    { text = text substr($0, 3) "\n" }
    /^  kind: / { kind = $2 }
    /^    name: / && !name { name = $2 }
    /^      manager: / && $2 !~ /^(kube-apiserver|clusterrole-aggregation-controller|pleiad)$/ { changed = 1 }' &&
    sync "$ROLES.new"/*/* && mv "$ROLES.new" "$ROLES"
}

lost_roles() {
  [ -d "$ROLES" ] || copy_roles || return
  live=$(get_roles --no-headers) || return # a table is far less work than whole objects
  { echo "$live" | sed 's/\.rbac\.authorization\.k8s\.io//; s/^/live /' && find "$ROLES" -type f -printf '%P\n' | sort; } |
    awk '$1 == "live" { live[$2]; next } !(tolower($1) in live) { print "lost", $1 }'
}

reference() { printf '{"apiVersion": "%s", "kind": "%s", "metadata": {"name": "%s", "namespace": "%s"}}\n' "$@"; }
references() {
  for name in kubeadm-config kubelet-config; do reference v1 ConfigMap $name kube-system; done
  reference v1 ConfigMap cluster-info kube-public
  for name in apiserver-kubelet-client node-autoapprove-certificate-rotation; do
    reference rbac.authorization.k8s.io/v1 ClusterRoleBinding kubeadm:$name
  done
  for name in $MASTERS; do reference v1 Node "$name"; done
}

# expect NAME WORD reports an object that does not have a key, a subject or a label.
expect() { echo "$live" | grep "^$1 " | grep -qF " $2 " || echo "lost $1"; }

lost_objects() {
  # shellcheck disable=SC2016 # these are the template's variables
  words='{{range .items}}{{.kind}}/{{.metadata.name}} {{range $key, $_ := .data}}{{$key}} {{end}}{{range .subjects}}{{.name}} {{end}}
    {{- range $key, $_ := .metadata.labels}}{{$key}} {{end}}{{"\n"}}{{end}}'
  live=$(references | get --ignore-not-found --filename - --output go-template="$words") || return
  expect ConfigMap/kubeadm-config ClusterConfiguration
  expect ConfigMap/kubelet-config kubelet
  expect ConfigMap/cluster-info kubeconfig
  expect ClusterRoleBinding/kubeadm:apiserver-kubelet-client kube-apiserver-kubelet-client
  expect ClusterRoleBinding/kubeadm:node-autoapprove-certificate-rotation system:nodes
  echo "$live" | awk '/^Node\// && !/ node-role.kubernetes.io\/control-plane / { print "lost the role of", $1 }'
}

# The token of a pod does not work for a new account of the same name, and the kubelet takes up to an hour to
# replace it. The pods are listed only after a change of Pleiad's accounts.
lost_tokens() {
  checked=/run/pleiad-accounts
  columns=custom-columns=N:.metadata.namespace,N:.metadata.name,T:.metadata.creationTimestamp
  accounts=$(get serviceaccounts --all-namespaces --no-headers --output "$columns,L:.metadata.labels") || return
  accounts=$(echo "$accounts" | awk -v since="$(date --utc --date -1hour +%FT%TZ)" '/pleiad\.io\/(system|add-on):/ && $3 > since { print $1, $2, $3 }')
  [ -n "$accounts" ] && [ "$accounts" != "$(cat $checked 2>/dev/null)" ] || return 0
  pods=$(get pods --all-namespaces --no-headers --output "$columns,A:.spec.serviceAccountName,D:.metadata.deletionTimestamp,O:.metadata.ownerReferences[0].kind") || return
  printf '%s\n' "$accounts" "$pods" | awk '
    NF == 3 { created[$1, $2] = $3 }
    $3 < created[$1, $4] && $5 == "<none>" && $6 != "<none>" { print "lost the token of Pod/" $1 "/" $2 }' | head -n 100 | grep . ||
    echo "$accounts" >$checked
}

# Two minutes allow for a pod that moves to another node. An add-on has a health of its own.
dead_api_service() {
  available='.status.conditions[?(@.type=="Available")]'
  get apiservices --selector '!pleiad.io/add-on' --no-headers \
    --output "custom-columns=N:.metadata.name,S:$available.status,T:$available.lastTransitionTime" 2>/dev/null |
    awk -v before="$(date --utc --date -2min +%FT%TZ)" '$2 == "False" && $3 < before { print "unavailable", $1; exit }'
}

# An API server that has started without etcd knows no roles, and so refuses everything.
etcd_is_down() {
  [ -d /var/lib/etcd/member ] && ! timeout 5 busybox wget -q -Y off -O /dev/null http://127.0.0.1:2381/health 2>/dev/null
}

# Another check reports an API server that does not answer.
found=$({ lost_roles && lost_objects && lost_tokens; } 2>&1)
case $found in
  *"(Forbidden)"*)
    etcd_is_down || echo "lost the rights of kubeadm:cluster-admins"
    echo blind
    exit
    ;;
esac
dead_api_service
echo "$found" | grep '^lost ' || exec "$@"
timeout 10 "$@" || echo blind
