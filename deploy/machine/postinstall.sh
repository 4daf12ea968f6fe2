#!/bin/sh
# Restarts the service after an upgrade. The node keeps running.
set -eu

if [ "$1" = configure ] && [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  systemctl try-restart pleiad-machine.service
fi
