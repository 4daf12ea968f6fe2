#!/bin/sh
exec python3 /test/client.py 'print(db.kv.find_one(args[0])["value"])' "$@"
