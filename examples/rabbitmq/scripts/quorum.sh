#!/bin/sh
# Erlang keeps a connection to each node that it can reach. Counting them is much faster than rabbitmqctl.
set -e
reached=$(ss -Htn state established '( sport = :25672 or dport = :25672 )' |
	awk '{ sub(/:[0-9]+$/, "", $3); sub(/:[0-9]+$/, "", $4) } $3 != $4 { print $4 }' | sort -u | wc -l)
[ $((2 * (reached + 1))) -gt "$(cat /etc/rabbitmq/brokers)" ]
