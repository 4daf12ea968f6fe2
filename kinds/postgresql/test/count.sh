#!/bin/sh
exec psql --no-psqlrc --no-align --tuples-only --field-separator ' ' --set ON_ERROR_STOP=1 <<'SQL'
SELECT 'slots', count(*) FROM pg_replication_slots;
SELECT 'roles', count(*) FROM pg_roles;
SELECT 'sessions', count(*) FROM pg_stat_activity;
SQL
