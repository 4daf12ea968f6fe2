#!/bin/sh
export PGCONNECT_TIMEOUT=3
exec timeout 20 psql --no-psqlrc --quiet --single-transaction --set ON_ERROR_STOP=1 --set key="$1" --set value="$2" --file - <<'SQL'
SET client_min_messages = warning;
CREATE TABLE IF NOT EXISTS pairs (key text PRIMARY KEY, value text);
INSERT INTO pairs VALUES (:'key', :'value') ON CONFLICT (key) DO UPDATE SET value = excluded.value;
SQL
