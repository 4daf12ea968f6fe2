#!/bin/bash
# Installs Debian 13 with Ironic's agent into the directory $1, from this machine's mirror. It does nothing if that is there.
set -euo pipefail

readonly out=$1
[ "$out/installed" -nt "$0" ] && exit

mkdir -p "${out%/*}"
work=$(mktemp -d "${out%/*}/.work.XXXXXX") # the dot hides it from "go list ./..."
trap 'rm -rf --one-file-system "$work"' EXIT
chmod 755 "$work"

# The agent's package is only unpacked. Most of its dependencies are for burn-in tests and other hardware.
readonly programs=dmidecode,dosfstools,efibootmgr,fdisk,gdisk,hdparm,iproute2,kmod,lshw,mdadm,parted,pciutils,psmisc,qemu-utils,udev
modules=$(printf 'python3-%s,' cryptography eventlet oslo.{concurrency,config,log,service,utils} pbr pint psutil pyudev requests \
  stevedore tenacity tooz werkzeug zeroconf)

# shellcheck disable=SC2016 # apt expands it
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
apt-config dump Acquire::http Acquire::https >"$work/apt.conf"
cd "$work"
# shellcheck disable=SC2016 # mmdebstrap's shell expands them
mmdebstrap --quiet --variant=apt --aptopt=apt.conf --include="$modules$programs" \
  --customize-hook='APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get -qq -o APT::Sandbox::User=root download ironic-python-agent' \
  --customize-hook='dpkg-deb --fsys-tarfile ironic-python-agent_*.deb | tar --extract --keep-directory-symlink --directory "$1" ./usr' \
  --customize-hook='chroot "$1" python3 -m compileall -q /usr/lib/python3/dist-packages/ironic_python_agent' \
  trixie root "$mirror"

touch root/installed
echo 'module system' >root/go.mod # so that "go list ./..." stays out
rm -rf --one-file-system "$out"
mv root "$out"
