#!/bin/sh
# Creates a system user, or a directory with an owner. It runs in the image, or in a template.
# Usage: accounts.sh user NAME | directory PATH OWNER
set -eu
umask 022
case $1 in
user)
	getent group "$2" >/dev/null || groupadd --system "$2"
	getent passwd "$2" >/dev/null || useradd --system --gid "$2" --home-dir "/var/lib/$2" --shell /usr/sbin/nologin "$2"
	;;
directory)
	mkdir -p "$2"
	case $3 in
	*:*) chown "$3" "$2" ;;
	*) chown "$3:" "$2" ;;
	esac
	;;
esac
