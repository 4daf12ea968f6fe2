#!/bin/sh
# Mends the pods' network on this node, as far as selfCheckScript has found it broken. The pods keep running.
set -e
leases=/var/lib/cni/networks/cbr0

if [ ! -s /run/flannel/subnet.env ]; then # flannel writes it only when it starts
  crictl ps --quiet --name '^flannel$' | xargs -r crictl stop
  exit
fi

# Only a lease that is older than the list of pods can have leaked.
old=$(find $leases -name '[0-9]*' -mmin +1)
pods=$(crictl pods --quiet --no-trunc)
for lease in $old; do
  owner=$(head -n 1 "$lease" | tr -d '\r')
  case " $(echo "$pods" | tr '\n' ' ')" in *" $owner "*) ;; *) rm -f "$lease" ;; esac
done

# shellcheck source=/dev/null
. /run/flannel/subnet.env
if [ ! -e /sys/class/net/cni0 ]; then
  ip link add cni0 mtu "$FLANNEL_MTU" type bridge
  ip address add "$FLANNEL_SUBNET" broadcast + dev cni0
  ip link set cni0 up
fi

# A link with an address belongs to another plugin.
for link in /sys/class/net/veth*; do
  name=${link##*/}
  if [ -e "$link" ] && [ ! -e "$link/master" ] && [ -z "$(ip -o -4 address show dev "$name")" ]; then
    ip link set "$name" master cni0
    ip link set "$name" type bridge_slave hairpin on
  fi
done
