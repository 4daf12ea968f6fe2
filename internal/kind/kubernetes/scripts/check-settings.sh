#!/bin/sh
# Checks settings without changing anything, and refuses one with status 3. Each line of standard input is one of:
#   flags SETTING PROGRAM IMAGE FLAG...  the program must accept the flags; the image of the kubelet is -
#   sysctl KEY VALUE                     the kernel must have it, and let this node set it
#   room NODE                            prints what the node has, what its pods request, and its default reservations
set -ef
refuse() { echo "$*" >&2 && exit 3; }

export CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS=true
mounted=
# Users see the last line of the output, which must stay the refusal.
unmount() { [ -z "$mounted" ] || { ctr --namespace k8s.io images unmount --rm "$mounted" >/dev/null 2>&1 && rmdir "$mounted" && mounted=; }; }
trap unmount EXIT

# errors PROGRAM FLAG... prints why a program does not start.
errors() { "$@" 2>&1 | sed -n 's/^Error: //p; s/.*"command failed" err="\(.*\)"$/\1/p' | sed 's/\\"/"/g' | head -n 1; }

# A program of the control plane validates all its options before it does anything, and lists every error. The
# invalid port makes sure that there is one. invalid prints those that the given flags add.
invalid() {
  usual=$(errors "$program" --secure-port=-1 --cert-dir=)
  errors "$program" "$@" --secure-port=-1 --cert-dir= | USUAL=$usual awk '{
    usual = ENVIRON["USUAL"]; gsub(/^\[|\]$/, "", usual)
    for (count = split(usual, parts, ", "); count > 0; count--)
      if (at = index($0, parts[count])) $0 = substr($0, 1, at - 1) substr($0, at + length(parts[count]))
    gsub(/^[[, ]+|[], ]+$/, ""); gsub(/(, )+/, ", "); print }'
}

flags() {
  setting=$1 program=$2 image=$3
  shift 3
  if [ "$image" = - ]; then
    wrong=$(errors "$program" "$@" --version)
  else
    directory=$(mktemp --directory /run/pleiad-image.XXXXXX)
    ctr --namespace k8s.io images mount "$image" "$directory" >/dev/null
    mounted=$directory program=$directory/usr/local/bin/$program
    wrong=$(invalid "$@")
    unmount
  fi
  [ -z "$wrong" ] || refuse "$setting: $wrong"
}

sysctl() {
  key=$1 file=/proc/sys/$(echo "$1" | tr . /)
  shift
  if [ -w "$file" ] && [ -f "$file" ] || [ "$(tr '\t' ' ' 2>/dev/null <"$file")" = "$*" ]; then
    return
  elif ! systemd-detect-virt --quiet --container; then
    refuse "sysctls: the kernel has no parameter $key that can be set"
  elif [ -f "$file" ]; then
    refuse "sysctls: $key belongs to the host of this system container, so only an operator can set it there"
  fi
  refuse "sysctls: the kernel has no parameter $key in this system container"
}

room() {
  description=$(kubectl --kubeconfig /etc/kubernetes/kubelet.conf --cache-dir /run/kubectl --request-timeout 10s describe node "$1" 2>/dev/null) ||
    return 0 # the new settings may be what mends the API
  echo "$description" | awk '
    /^[^ ]/ { section = $1 }
    /^Non-terminated Pods:/ { print "requested pods", substr($3, 2) }
    section == "Capacity:" && $1 ~ /^(cpu|memory):$/ { print "capacity", substr($1, 1, length($1) - 1), $2 }
    section == "Allocated" && $1 ~ /^(cpu|memory)$/ { print "requested", $1, $2 }'
  tr -d '{}:,' 2>/dev/null </run/pleiad-node/kubelet/10-node.conf |
    awk '/^(systemReserved|evictionHard) / { for (i = 2; i < NF; i += 2) print $1, $i, $(i + 1) }'
}

while read -r line; do
  # shellcheck disable=SC2086 # the words are the arguments
  set -- $line
  "$@" </dev/null
done
