#!/bin/sh
# Installs the packages in /run/build/archives, and disables what they enable. It writes the names of
# those units to /run/build/disabled. It runs in the image.
set -eu
cd /run/build

enabled() { find /etc/systemd/system /etc/rc?.d -type l \( -path '*.wants/*' -o -path '*.requires/*' -o -path '/etc/rc?.d/S*' \) | sort; }

enabled >before
# Java's packages fail if they cannot link their manual pages.
mkdir -p /usr/share/man/man1 /usr/share/man/man7
apt-get --quiet --yes -o APT::Sandbox::User=root -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confold \
	-o Dpkg::Options::=--force-unsafe-io install --no-install-recommends --no-remove ./archives/*.deb

enabled | comm -13 before - | while read -r link; do
	name=${link##*/}
	case $link in
	/etc/rc?.d/*)
		mv "$link" "${link%/*}/K${name#S}"
		echo "${name#S??}.service"
		;;
	*)
		rm "$link"
		echo "$name"
		;;
	esac
done >disabled
