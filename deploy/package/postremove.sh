#!/bin/sh
# Runs after dpkg or rpm has removed the files. Even a purge keeps the data, the keys and their user:
# without them, nobody can manage the clusters that still run.
set -eu

case $1 in
  remove | purge | 0) ;;
  *) exit 0 ;;
esac

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
if [ "$1" = purge ]; then
  rm -rf /var/lib/pleiad/.package-removed /var/log/pleiad
fi
if [ -d /var/lib/pleiad/server ]; then
  echo "Pleiad's data and keys remain in /var/lib/pleiad/server."
fi
