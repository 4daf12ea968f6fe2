#!/bin/sh
# Every user's environment names this database, so nobody could connect without it.
. scripts/common.sh
as_postgres "$bin/psql" --no-psqlrc --quiet --set ON_ERROR_STOP=1 <<'SQL'
SELECT 'CREATE DATABASE app OWNER writer', 'REVOKE TEMPORARY ON DATABASE app FROM PUBLIC', 'GRANT TEMPORARY ON DATABASE app TO pleiad_storage'
  WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = 'app') \gexec
SQL
