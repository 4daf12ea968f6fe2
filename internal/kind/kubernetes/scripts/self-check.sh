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
  case " $* " in *" flanneld "*) is_wired || echo wiring ;; esac
}

# is_wired fails if flannel's file is gone, if half of the node's addresses have leaked, or if a pod has lost the bridge.
is_wired() {
  [ -e /sys/class/net/flannel.1 ] || return 0 # flannel has not started yet
  [ -s /run/flannel/subnet.env ] || return
  unused=$(($(count /var/lib/cni/networks/cbr0/[0-9]*) - $(count /sys/class/net/cni0/brif/*)))
  [ "$unused" -lt 128 ] || return
  for link in /sys/class/net/veth*; do
    [ "$unused" -le 0 ] || [ ! -e "$link" ] || [ -e "$link/master" ] || ip -o -4 address show dev "${link##*/}" | grep -q . || return
  done
}

count() { if [ -e "$1" ]; then echo $#; else echo 0; fi; }

# No pod starts without the image of its sandbox. The mark saves the question until the runtime's data is deleted.
has_images() {
  mark=/var/lib/containerd/pleiad-has-images
  [ ! -e $mark ] && images=$(crictl --timeout 2s images 2>/dev/null) || return 0
  echo "$images" | grep -q '/pause ' || return
  touch $mark || true
}

# A single failure proves nothing.
for pause in 2 2 0; do
  found=$(look "$@")
  [ -n "$found" ] || break
  sleep "$pause"
done
[ -z "$found" ] || echo "$found"
has_images || echo images
openssl x509 -checkend 0 -noout -in "$certificate" >/dev/null 2>&1 || echo certificate
