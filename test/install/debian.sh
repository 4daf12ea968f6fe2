#!/bin/sh
# Installs a minimal Debian of the suite $2 with systemd into the directory $1, from this machine's mirror.
set -eu

# shellcheck disable=SC2016 # apt expands it
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
apt-config dump Acquire::http Acquire::https >"$1.apt.conf"
mmdebstrap --quiet --variant=minbase --aptopt="$1.apt.conf" --include=systemd,systemd-sysv,dbus,sudo "$2" "$1" "$mirror"
chroot "$1" systemctl --quiet mask apt-daily.timer apt-daily-upgrade.timer
echo server >"$1/etc/hostname"
echo '127.0.0.1 localhost server' >"$1/etc/hosts"
chroot "$1" useradd --create-home operator1
