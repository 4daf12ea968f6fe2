#!/bin/sh
# The ramdisk of Ironic's deploy interface "direct". It runs Ironic's own agent, in the system that agent-system.sh has installed.
set -eu
parameter() { tr ' ' '\n' </proc/cmdline | sed -n "s/^$1=//p"; }
ip address add "$(parameter address)/24" dev eth0

cd "$(cat system)"
mount -t efivarfs efivarfs /sys/firmware/efi/efivars
for dir in dev proc sys; do mount --rbind /$dir $dir; done
for dir in run tmp var/tmp; do mount -t tmpfs scratch $dir; done

exec chroot . sh -ec '/usr/lib/systemd/systemd-udevd --daemon
  udevadm trigger --action add --subsystem-match block --subsystem-match net
  exec ironic-python-agent'
