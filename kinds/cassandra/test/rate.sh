#!/bin/sh
exec python3 /test/rate.py "$@"
