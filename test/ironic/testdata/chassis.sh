#!/bin/sh
# The power switch and the boot order of an emulated machine, for ipmi_sim. It runs in the machine's
# directory, where start.sh starts QEMU.
running() { [ -s qemu.pid ] && kill -0 "$(cat qemu.pid)" 2>/dev/null; }

case "$*" in
	'get power') if running; then echo power:1; else echo power:0; fi ;;
	'get boot') echo "boot:$(cat boot)" ;;
	'set boot '*) echo "$3" >boot ;;
	'set power 0') ! running || kill "$(cat qemu.pid)" ;;
	'set power 1')
		if grep -q pxe boot; then order=n; else order=c; fi
		running || sh start.sh -boot "order=$order" -daemonize -pidfile qemu.pid >&2
		;;
	*) exit 1 ;;
esac
