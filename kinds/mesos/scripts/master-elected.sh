#!/bin/sh
# This runs every second, so it does without the metrics and jq.
leader=$(curl -K /etc/mesos/curlrc --no-location --max-time 2 --write-out '%{redirect_url}' https://127.0.0.1:5050/redirect)
case $leader in "https://$PLEIAD_ADDRESS:"*) ;; *) exit 1 ;; esac
