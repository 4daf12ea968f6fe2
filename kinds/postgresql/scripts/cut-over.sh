#!/bin/bash
# Ends an import that follows its source. Logical replication leaves out sequences and materialized views.
. scripts/common.sh
. scripts/source.sh
find_feed

copying() { on_target --command "SELECT count(*) FROM pg_subscription_rel JOIN pg_subscription s ON s.oid = srsubid WHERE subname = '$feed' AND srsubstate <> 'r'"; }
applied() { sql "SELECT remote_lsn FROM pg_replication_origin_status, pg_subscription s WHERE external_id = 'pg_' || s.oid AND subname = '$feed'"; }
has_all() { [ "$(ask_source "SELECT confirmed_flush_lsn >= '$1' FROM pg_replication_slots WHERE slot_name = '$feed'")" = t ]; }

catch_up() {
  end=$(ask_source 'SELECT pg_current_wal_lsn()' 2>&1) || fail "cannot connect to the source: $(head -n 1 <<<"${end#psql: error: }")"
  await has_all "$end" 2>/dev/null || fail "the cluster is still behind the source, and 'pleiad node logs NODE --unit patroni' shows if something fails"
}

copy_sequences() {
  sequences="FROM pg_sequences, format('%I.%I', schemaname, sequencename) AS name"
  hidden=$(ask_source "SELECT name $sequences WHERE NOT has_sequence_privilege(name, 'SELECT, USAGE') LIMIT 1")
  [ -z "$hidden" ] || fail "the source's user may not read the sequence $hidden"

  {
    restricted
    ask_source "SELECT format('SELECT setval(%L, %s);', name, last_value) $sequences WHERE last_value IS NOT NULL"
  } | on_target --output /dev/null
}

left=$(copying)
[ "$left" = 0 ] || fail "the first copy of $left tables is not complete, and 'pleiad node logs NODE --unit patroni' shows if something fails"

catch_up
before=$(applied)
sleep 5
catch_up
[ "$(applied)" = "$before" ] || fail "the source still gets writes, which a cut-over would lose: stop its clients first"

copy_sequences
on_target <<'SQL'
SELECT format('REFRESH MATERIALIZED VIEW %s', oid::regclass) FROM pg_class WHERE relkind = 'm' ORDER BY oid \gexec
SET client_min_messages = error;
ANALYZE;
SQL
end_feed
