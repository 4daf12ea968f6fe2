#!/bin/sh
exec python3 /test/client.py 'load(db[args[0]])' "$@"
