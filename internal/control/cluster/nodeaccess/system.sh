#!/bin/sh
# Describes a node for a support bundle. It prints no arguments of processes, which could have secrets.
show() {
	echo "==> $* <=="
	timeout 5 "$@" 2>&1
}
show date --utc
show uname -a
show cat /proc/uptime /proc/loadavg
show head -n 5 /proc/meminfo
show df -h -x tmpfs -x overlay
show df -i -x tmpfs -x overlay
show systemctl list-units --no-pager --all --type service --state running,activating,failed
show ip -brief address
show ip route
show cat /etc/resolv.conf
exit 0
