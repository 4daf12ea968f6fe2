#!/bin/sh
exec python3 /test/client.py 'db.kv.replace_one({"_id": args[0]}, {"value": args[1]}, upsert=True)' "$@"
