#!/bin/sh
set -e
. /usr/local/lib/cassandra/node.sh
. /usr/local/lib/cassandra/files.sh
. /usr/local/lib/cassandra/accounts.sh
. scripts/pleiad/retry.sh

retry 300 is_serving

write_keystore
call org.apache.cassandra.net:type=MessagingService reloadSslCertificates
assign "$storage" DefaultKeyspaceReplicationFactor "$(default_copies)"
assign org.apache.cassandra.db:type=Guardrails DataDiskUsageMaxDiskSize "$(disk_size)"

# All nodes do this at once, and one can fail at a change that another has just made.
retry 120 apply_accounts
