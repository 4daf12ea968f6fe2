#!/bin/sh
# Prints how many of the rows that load.sh has written are not in a table.
set -e
. /test/client.sh

cql "PAGING OFF; SELECT id FROM trial.$1" >/tmp/found
tr -d ' ' </tmp/found | sort >/tmp/sorted
sort /acknowledged | comm -23 - /tmp/sorted | wc -l
