#!/bin/sh
. scripts/api.sh

# others METHOD PATH calls the first server that stays and answers. A demoted one knows no leader.
others() (
  for address in $PLEIAD_SERVER_NODES; do
    request $nomad_token "$1" "https://$address:4646/v1/$2" --max-time 3 && exit
  done
)

# A leader adds a demoted server again, and autopilot promotes it by what it saw up to two seconds
# ago. If the server has stopped in between, it gets a vote that it cannot use, and with only one
# other server the quorum is lost. So it must be out of autopilot's sight before it stops.
stays_out() {
  remove_peer others "$PLEIAD_ADDRESS:4647" && sleep 5 &&
    id=$(peer_id others "$PLEIAD_ADDRESS:4647") && [ -z "$id" ]
}
if [ "$PLEIAD_ROLE" = server ]; then
  within 40 stays_out
  # Autopilot promotes no server that it cannot reach.
  nft --file - <<END
table inet pleiad-leaving {
  chain input {
    type filter hook input priority filter
    tcp dport 4647 ip saddr { $(echo "$PLEIAD_SERVER_NODES" | tr ' ' ,) } drop
  }
}
END
fi

# SIGINT makes the agents tell the others that they leave for good.
for unit in "nomad-$PLEIAD_ROLE" consul; do
  mkdir -p "/run/systemd/system/$unit.service.d"
  printf '[Service]\nKillSignal=SIGINT\n' >"/run/systemd/system/$unit.service.d/leave.conf"
done
systemctl daemon-reload
systemctl --quiet disable --now "nomad-$PLEIAD_ROLE" consul
