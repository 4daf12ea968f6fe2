#!/bin/sh
. scripts/api.sh
request "" GET https://127.0.0.1:4646/v1/agent/health --max-time 1
