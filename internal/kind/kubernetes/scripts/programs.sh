#!/bin/sh
# Watches the kubelet and the control plane of a node. It has two modes:
#   look NODE WORD  prints the word and why a program keeps crashing, or nothing if none does
#   wait NODE       waits until all programs serve with their present flags, and fails if one keeps crashing
mode=$1 node=$2

cause() { sed -n 's/^Error: //p; s/.*"\(command failed\|Failed to start .*\)" err="\(.*\)".*/\2/p' | sed 's/\\"/"/g' | tail -n 1; }

kubelet_crash() {
  [ "$(systemctl show --property NRestarts --value kubelet.service)" -ge 3 ] && ! kubelet_serves || return
  echo "the kubelet keeps crashing: $(journalctl --unit kubelet.service --lines 2000 --output cat | cause)"
}

# The kubelet answers before it has started all its parts. The socket for device plugins is among the last.
kubelet_serves() {
  grep -q /var/lib/kubelet/device-plugins/kubelet.sock /proc/net/unix || return
  age=$(ps -o etimes= -p "$(systemctl show --property MainPID --value kubelet.service)" 2>/dev/null) && [ "$age" -ge 5 ] &&
    timeout 10 busybox wget -q -Y off -O /dev/null http://127.0.0.1:10248/healthz 2>/dev/null
}

# inspect PROGRAM describes its latest container, and fails unless that has the flags in the manifest.
inspect() {
  id=$(crictl ps --all --latest --quiet --label "io.kubernetes.pod.name=$1-$node" 2>/dev/null) && [ -n "$id" ] || return
  facts=$(crictl inspect --output go-template --template \
    '{{with .status}}{{.state}} {{.exitCode}} {{.metadata.attempt}} {{.startedAt}} {{.finishedAt}}{{end}}{{range .info.config.command}} {{.}}{{end}}' "$id" 2>/dev/null) || return
  read -r state code restarts started finished _ flags <<END
$facts
END
  [ "$flags" = "$(sed -n "s/^    - ['\"]\{0,1\}\(--[^'\"]*\).*/\1/p" "/etc/kubernetes/manifests/$1.yaml" | paste -s -d ' ')" ]
}

# A program refuses its flags at once. One that waits for etcd or the API in vain takes 10 seconds or more.
container_crash() {
  inspect "$1" && [ "$state" = CONTAINER_EXITED ] && [ "$code" != 0 ] && [ "$restarts" != 0 ] || return
  [ $(($(date --date "$finished" +%s) - $(date --date "$started" +%s))) -lt 8 ] || return
  echo "$1 keeps crashing: $(crictl logs "$id" 2>&1 | cause)"
}

container_serves() {
  case $1 in
    kube-apiserver) port=6443 path=/readyz ;;
    kube-controller-manager) port=10257 path=/healthz ;;
    kube-scheduler) port=10259 path=/healthz ;;
  esac
  inspect "$1" && [ "$state" = CONTAINER_RUNNING ] &&
    printf 'GET %s HTTP/1.0\r\n\r\n' "$path" | timeout 10 openssl s_client -quiet -connect "127.0.0.1:$port" 2>/dev/null | head -n 1 | grep -q ' 200 '
}

containers=
[ ! -e /etc/kubernetes/manifests/kube-apiserver.yaml ] || containers="kube-apiserver kube-controller-manager kube-scheduler"

crash() {
  for program in $containers; do
    ! container_crash "$program" || return 0
  done
  kubelet_crash
}

# missing prints the first program that does not serve.
missing() {
  kubelet_serves || { echo "the kubelet" && return; }
  for program in $containers; do
    container_serves "$program" || { echo "$program" && return; }
  done
}

if [ "$mode" = look ]; then
  ! why=$(crash) || echo "$3 $why"
  exit 0
fi
deadline=$(($(date +%s) + 115))
while program=$(missing) && [ -n "$program" ]; do
  ! crash >&2 || exit 1
  [ "$(date +%s)" -lt $deadline ] || { echo "$program does not answer" >&2 && exit 1; }
  sleep 1
done
