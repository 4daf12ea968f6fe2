#!/bin/sh
# The endpoint is the primary, replicas serve reads, and a user's certificate gives no further rights.
export PGCONNECT_TIMEOUT=10
expect() {
  want=$1
  got=$(psql --no-psqlrc --no-align --tuples-only --dbname "$2" --command "$3" 2>&1)
  echo "$got" | grep -q "$want" || { echo "$3 with '$2': got $got, want $want" >&2; exit 1; }
}
expect '^f$' app 'SELECT pg_is_in_recovery()'
followed=$(psql --no-psqlrc --no-align --tuples-only --command 'SELECT count(*) > 0 FROM pg_replication_slots')
[ "$followed" = f ] || expect '^t$' "$PG_REPLICAS" 'SELECT pg_is_in_recovery()'
expect '^1$' "$PG_READS" 'SELECT 1'
expect 'permission denied' app 'CREATE ROLE root SUPERUSER'
expect 'rejects connection' user=postgres 'SELECT 1'
expect 'no pg_hba.conf entry' replication=true IDENTIFY_SYSTEM
case $PLEIAD_TEST_STAGE in
  grown | recovered | upgraded) expect '^ANY 1' app 'SHOW synchronous_standby_names' ;;
esac
