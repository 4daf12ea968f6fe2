#!/bin/sh
# Runs before dpkg ("remove") or rpm (0 remaining versions) removes the files, and before upgrades.
set -eu

case $1 in
  remove) mkdir -p /var/lib/pleiad && touch /var/lib/pleiad/.package-removed ;;
  0) ;;
  *) exit 0 ;;
esac

may_stop() { [ ! -x /usr/sbin/policy-rc.d ] || /usr/sbin/policy-rc.d pleiad stop; }
if [ -d /run/systemd/system ] && may_stop; then
  systemctl stop pleiad.service
fi
systemctl --quiet disable pleiad.service || true # fails if the service is masked
