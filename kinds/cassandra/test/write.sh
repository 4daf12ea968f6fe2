#!/bin/sh
# The first attempt creates the table.
. /test/client.sh
cql "INSERT INTO trial.kv (key, value) VALUES ('$1', '$2')" && exit

cql "CREATE KEYSPACE IF NOT EXISTS trial WITH replication = {'class': 'NetworkTopologyStrategy'};
  CREATE TABLE IF NOT EXISTS trial.kv (key text PRIMARY KEY, value text)"
exit 1
