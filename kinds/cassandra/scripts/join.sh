#!/bin/sh
# A node with an empty disk takes a new share, or that of a lost member. One with data continues where its predecessor was.
set -e
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/ring.sh
. /usr/local/lib/cassandra/accounts.sh

# choose_place decides the rack and the share, by what the leader knows.
choose_place() {
  ring=$(echo 'SELECT JSON peer, rack FROM system.peers_v2; SELECT JSON rack FROM system.local;' | rows "$PLEIAD_LEADER")
  known="$SERVERS $WORKERS $PLEIAD_SERVER_MEMBERS $PLEIAD_WORKER_MEMBERS"

  # A lost member can have had the address that this node has now.
  lost=$(echo "$ring" | jq --raw-output --arg known "$known" --arg self "$ADDRESS" \
    'select(.peer and .rack and (.peer == $self or (.peer | IN($known | splits(" ")) | not))) | .peer + " " + .rack')
  [ "$(echo "$lost" | wc -l)" = 1 ] || fail "several members are lost; run 'pleiad cluster recover NAME --backup BACKUP'"

  remember replaces "${lost% *}"
  if [ -n "$lost" ]; then
    remember rack "${lost#* }" # another rack would change the owners of the data
    return
  fi

  # Cassandra cannot balance the tokens of three copies over two racks.
  remember rack "$ZONE"
  remember random-tokens "$(echo "$ring" | jq --slurp --arg own "$ZONE" 'map(.rack) + [$own] | unique | select(length == 2) | true')"
}

remember leader "$PLEIAD_LEADER"

if [ -z "$(recall joined)" ] && ! systemctl is-active --quiet cassandra; then
  [ -n "$(recall rack)" ] || choose_place
  remember accounts "$(accounts_checksum)"
  remember cluster "$CLUSTER"
fi

start
remember joined true
remember address "$ADDRESS"

if [ -n "$(recall replaces)" ]; then
  nodetool repair --full # each range came from one of its copies, which may have missed a write
  remember replaces ''
fi
remember leader ''
