#!/bin/sh
# Prints the services that have fewer tasks than they want. Jobs end by themselves.
set -e
services=$(timeout 15 docker service ls --format '{{.Name}} {{.Mode}} {{.Replicas}}')
echo "$services" | awk '$2 !~ /job/ && $3 != "job" && split($3, tasks, "/") == 2 && tasks[1] + 0 < tasks[2] + 0 { print "service", $1 }'
