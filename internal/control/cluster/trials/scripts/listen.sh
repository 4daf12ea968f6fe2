#!/bin/sh
# Adds the floating address $2 to the interface with the address $1, and answers each connection to its port $3 with $4.
# $2 may be $1 itself, to which the host forwards. An added address expires by itself, in case the host cannot delete the node.
set -eu

interface=$(ip -o -4 address show to "$1" | awk '{ print $2; exit }')
[ "$2" = "$1" ] || ip address replace "$2/32" dev "$interface" valid_lft 900 preferred_lft 900

printf '[Socket]\nListenStream=%s\nAccept=yes\n' "$2:$3" >/run/systemd/system/pleiad-trial.socket
printf '[Service]\nExecStart=echo %s\nStandardOutput=socket\n' "$4" >/run/systemd/system/pleiad-trial@.service
systemctl daemon-reload
systemctl start pleiad-trial.socket

echo "$2:$3"
