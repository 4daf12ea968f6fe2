#!/bin/sh
# Patroni creates the database on the data disk.
set -e
[ ! -d /etc/postgresql/17/main ] || pg_dropcluster 17 main
