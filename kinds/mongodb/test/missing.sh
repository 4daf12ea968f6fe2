#!/bin/sh
exec python3 /test/client.py 'missing(db[args[0]])' "$@"
