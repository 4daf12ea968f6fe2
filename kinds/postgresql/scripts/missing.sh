#!/bin/sh
. scripts/common.sh
[ ! -e /data/postgresql/standby.signal ] || exit 0
sql "SELECT 'the database app' WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = 'app')"
