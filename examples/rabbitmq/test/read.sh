#!/bin/sh
exec python3 /test/client.py "$@"
