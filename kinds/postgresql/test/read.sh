#!/bin/sh
export PGCONNECT_TIMEOUT=3
exec timeout 20 psql --no-psqlrc --no-align --tuples-only --set ON_ERROR_STOP=1 --set key="$1" <<'SQL'
SELECT value FROM pairs WHERE key = :'key';
SQL
