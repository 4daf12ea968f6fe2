#!/bin/sh
# Prints what users rely on and do not have, although the primary answers. See "conditions" in kind.yaml.
. scripts/common.sh
. scripts/handover.sh
manual='see /manual/use/postgresql-admin on the server'

findings=$(ask "$PLEIAD_ENDPOINT" "
SELECT 'WritesPossible: commits wait for a standby; start the hosts of the other servers, or see what keeps them behind'
  FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query_start < now() - interval '30 seconds'
    AND NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'quorum' AND reply_time > now() - interval '30 seconds'
      AND coalesce(flush_lag, '0') < interval '30 seconds')
UNION ALL SELECT format('WritesPossible: database %s is running out of transaction ids; end old transactions and slots, and run VACUUM in it', to_json(datname))
  FROM pg_database WHERE greatest(age(datfrozenxid), mxid_age(datminmxid)) > 1900000000
UNION ALL SELECT format('StandbysAdvance: %s is more than two minutes behind; end long queries on it, or write less', application_name)
  FROM pg_stat_replication WHERE usename = 'replicator' AND application_name !~ '^pg_' AND replay_lag > interval '2 minutes'
UNION ALL SELECT format('SlotsSafe: the slot %s is lost, so its subscriber gets no changes; drop it with pleiad.drop_slot, and subscribe again: $manual', slot_name)
  FROM pg_replication_slots WHERE slot_type = 'logical' AND invalidation_reason IS NOT NULL
UNION ALL SELECT format('SlotsSafe: a failover would lose the slot %s; give its subscription failover = true, or drop the slot: $manual', slot_name)
  FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT failover AND NOT temporary AND slot_name !~ '^pg_' AND $PLEIAD_SERVER_COUNT > 1
UNION ALL SELECT 'idle' FROM pg_replication_slots WHERE failover AND NOT active") || exit 0 # other conditions report a primary that is down
echo "$findings" | grep -vx idle || true

# A standby's copy of a slot lasts once the subscriber has advanced, which one that is connected does by itself.
echo "$findings" | grep -qx idle || exit 0
for address in $(patroni /cluster | jq -r '.members[] | select(.state == "streaming" and (.tags.nofailover | not)) | .host'); do
  lost=$(slots_lost_on "$address")
  [ -z "$lost" ] || echo "SlotsSafe: a failover could lose the slot $lost; start its subscriber, or drop the slot: $manual"
done
