#!/bin/sh
# Sets the time servers of a VM to the arguments. Without any, the VM returns to its image's source of time.
set -eu
! systemd-detect-virt --quiet --container || exit 0 # it has the clock of its host
if [ ! -e /usr/lib/systemd/systemd-timesyncd ]; then
  [ $# = 0 ] || echo systemd-timesyncd
  exit 0
fi
exec >&2

# override FOLDER LINE... writes or removes a drop-in.
servers=$*
override() {
  file=/etc/systemd/$1/50-pleiad-time.conf
  shift
  rm -f "$file"
  [ -z "$servers" ] || { mkdir -p "${file%/*}" && printf '%s\n' "$@" >"$file"; }
}
override timesyncd.conf.d '[Time]' "NTP=$servers" FallbackNTP=
# On vSphere, the image takes the time from the host. Two sources would pull the clock back and forth.
override system/systemd-timesyncd.service.d '[Unit]' ConditionVirtualization=
override system/open-vm-tools.service.d '[Service]' ExecStartPost= 'ExecStartPost=-/usr/bin/vmware-toolbox-cmd timesync disable'
systemctl daemon-reload
! systemctl --quiet is-active open-vm-tools.service || systemctl restart open-vm-tools.service
systemctl restart systemd-timesyncd.service
