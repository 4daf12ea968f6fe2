#!/bin/sh
cql() { timeout 50 cqlsh --cqlshrc "$CQLSHRC" --connect-timeout 20 --request-timeout 30 --execute "CONSISTENCY QUORUM; $1"; }
