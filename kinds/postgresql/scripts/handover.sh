#!/bin/sh
# These functions choose the next primary, and switch over to it.
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh

# primary FIELD prints the name or the host of the primary.
primary() { patroni /cluster | jq -er --arg field "$1" '.members[] | select(.role == "leader") | .[$field]'; }

# may_lead NAME fails for a standby that this node does not know as synchronous. Patroni would stop the primary, and then promote no node.
may_lead() {
  role=$(patroni /cluster | jq -r --arg name "$1" '.members[] | select(.name == $name) | .role')
  [ "$PLEIAD_SETTING_SYNCHRONOUS" = false ] || [ "$role" = quorum_standby ] || { echo "$1 is not a synchronous standby yet" >&2 && false; }
}

# switched_to NAME succeeds if a node is the primary. Otherwise it asks for that, and fails.
switched_to() {
  present=$(primary name) || return
  [ "$present" != "$1" ] || return 0
  may_lead "$1" || return
  patroni /switchover --max-time 60 --data "{\"leader\": \"$present\", \"candidate\": \"$1\"}"
  return 1
}

# ask ADDRESS STATEMENT uses a replication connection, which is available even if clients have taken all others.
ask() {
  PGPASSWORD=$(cat /etc/patroni/replicator) timeout 5 "$bin/psql" --no-psqlrc --no-align --tuples-only --command "$2" \
    "host=$1 dbname=postgres replication=database user=replicator sslmode=verify-full sslrootcert=/etc/patroni/tls/ca.pem"
}

# slots_lost_on ADDRESS prints the primary's failover slots that a switchover to a standby would lose. A copy is
# temporary until its subscriber has advanced, and a promotion discards it.
slots_lost_on() {
  lasting='FROM pg_replication_slots WHERE failover AND NOT temporary AND invalidation_reason IS NULL'
  source=$(primary host) && wanted=$(ask "$source" "SELECT slot_name $lasting") || return 0 # a primary that hangs must not stay
  [ -n "$wanted" ] && [ "$source" != "$1" ] || return 0

  copies=$(ask "$1" "SELECT slot_name $lasting AND synced") || copies=
  echo "$wanted" | grep -vxF "$copies" | paste -sd ' '
}

# advance_slots lets the subscribers of an idle database advance.
advance_slots() { ask "$(primary host)" 'SELECT pg_log_standby_snapshot()' >/dev/null 2>&1 || true; }

# heirs prints the names of the servers that can take over with all slots, this node first.
heirs() {
  standbys=$(patroni /cluster | jq -r --arg own "$PLEIAD_NAME" '.members | sort_by(.name != $own)[]
    | select(.state == "streaming" and (.tags.nofailover | not)) | "\(.name)=\(.host)"')
  for standby in $standbys; do
    [ -n "$(slots_lost_on "${standby#*=}")" ] || echo "${standby%=*}"
  done
}

# keeps_slots succeeds if this node can take over with all slots.
keeps_slots() {
  [ -n "$(slots_lost_on "$PLEIAD_ADDRESS")" ] || return 0
  advance_slots
  sleep 2
  return 1
}

# refuse ADVICE names the slots that this node does not have.
refuse() {
  echo "a switchover would lose the replication slot $(slots_lost_on "$PLEIAD_ADDRESS"); start its subscriber, or drop the slot$1" >&2
  exit 1
}
