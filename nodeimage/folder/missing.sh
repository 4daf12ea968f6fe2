#!/bin/sh
# Reads lines "TYPE NAME", and prints those that this system does not have. It changes nothing.
set -eu
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

has_unit() {
	for dir in /etc /usr/local/lib /usr/lib; do
		for file in "$1" "${1%%@*}@.${1##*.}"; do
			[ ! -e "$dir/systemd/system/$file" ] || return 0
		done
	done
	[ -x "/etc/init.d/${1%.service}" ] # systemd generates a unit for it
}

while read -r type name; do
	case $type in
	unit) has_unit "$name" ;;
	user) [ -n "$(getent passwd "$name")" ] ;;
	*) [ -x "$(command -v "$name")" ] ;;
	esac || echo "$type $name"
done
