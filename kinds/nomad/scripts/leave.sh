#!/bin/sh
# SIGINT makes the agents tell the others that they leave for good.
set -eu
for unit in "nomad-$PLEIAD_ROLE" consul; do
  mkdir -p "/run/systemd/system/$unit.service.d"
  printf '[Service]\nKillSignal=SIGINT\n' >"/run/systemd/system/$unit.service.d/leave.conf"
done
systemctl daemon-reload
systemctl --quiet disable --now "nomad-$PLEIAD_ROLE" consul
