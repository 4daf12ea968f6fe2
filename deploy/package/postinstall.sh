#!/bin/sh
# Runs after dpkg ("configure [OLD-VERSION]") or rpm (the number of installed versions) has unpacked the files,
# and after dpkg has given up a removal.
set -eu

case $1 in
  configure) upgrade=${2:-} ;;
  1 | abort-remove) upgrade= ;;
  [2-9]) upgrade=yes ;;
  *) exit 0 ;;
esac

systemd-sysusers /usr/lib/sysusers.d/pleiad.conf

# dpkg also reports an old version if the package was removed but not purged.
removed=/var/lib/pleiad/.package-removed
if [ -e "$removed" ]; then
  upgrade=
  rm "$removed"
fi

# An upgrade respects an operator who has disabled or stopped the service.
if [ -z "$upgrade" ]; then
  systemctl --quiet enable pleiad.service || true # fails if the service is masked
fi
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload

action=restart
[ -z "$upgrade" ] || action=try-restart
if [ -x /usr/sbin/policy-rc.d ] && ! /usr/sbin/policy-rc.d pleiad restart; then
  exit 0
fi
# A server that cannot start must not leave the package half installed.
if ! systemctl "$action" pleiad.service; then
  journalctl --unit pleiad.service --lines 10 --output cat --no-pager >&2 || true
  echo 'Pleiad did not start. Correct /etc/pleiad/server.yaml, and run "systemctl restart pleiad".' >&2
  exit 0
fi

link=/var/lib/pleiad/server/setup.link
if [ -z "$upgrade" ] && [ -f "$link" ]; then
  echo 'Pleiad is running. To set it up, run "sudo pleiad setup", or open this one-time link:'
  # The server's user owns the directory, so root must not follow a link there.
  dd if="$link" iflag=nofollow status=none
fi
