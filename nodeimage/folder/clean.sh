#!/bin/sh
# Removes what nodes must not share, and what the build has left. It runs in the image.
set -eu
: >/etc/machine-id
rm -rf /var/lib/dbus/machine-id /var/lib/systemd/random-seed /var/lib/systemd/credential.secret /etc/hostname \
	/etc/ssh/ssh_host_* /etc/ssl/private/ssl-cert-snakeoil.key /var/cache/apt/* /var/cache/debconf/*-old \
	/var/lib/dpkg/*-old /var/cache/ldconfig/aux-cache /var/log/apt /usr/share/man/*
find /etc/ssl/certs \( -name ssl-cert-snakeoil.pem -o -lname ssl-cert-snakeoil.pem \) -delete
find /tmp /var/tmp -mindepth 1 -delete
# Some programs cannot create their log files, so those stay, empty.
find /var/log -type f -exec truncate --size 0 {} +
