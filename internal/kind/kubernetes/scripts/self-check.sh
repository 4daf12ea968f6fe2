#!/bin/sh
# Prints what is wrong with this node, and nothing if all is well. It takes the kubelet's
# certificate, the cluster's DNS server, a name to resolve, and the programs that must run.
certificate=$1 server=$2 name=$3
shift 3

look() {
  running=" $(ps -eo comm= | tr '\n' ' ')"
  for program; do
    # The kernel keeps 15 characters of a program's name.
    case $running in *" $(printf %.15s "$program") "*) ;; *) echo "stopped $program" ;; esac
  done
  timeout 2 busybox nslookup -type=a "$name" "$server" >/dev/null 2>&1 || echo dns
  # The pods' bridge keeps its address when flannel gets another range.
  range=$(sed -n 's/^FLANNEL_SUBNET=//p' /run/flannel/subnet.env 2>/dev/null)
  case $(ip -o -4 address show dev cni0 2>/dev/null) in "" | *" $range"*) ;; *) echo range ;; esac
}

# A single failure proves nothing.
for pause in 2 2 0; do
  found=$(look "$@")
  [ -n "$found" ] || break
  sleep "$pause"
done
[ -z "$found" ] || echo "$found"
openssl x509 -checkend 0 -noout -in "$certificate" >/dev/null 2>&1 || echo certificate
