#!/bin/sh
# Succeeds if this node reaches most members. It runs every second, so it starts few programs.
curl --silent --fail --noproxy '*' --max-time 0.9 --config /run/cassandra/jolokia.curl \
  http://127.0.0.1:8778/jolokia/read/org.apache.cassandra.db:type=StorageService/LiveNodes,EndpointToHostId |
  jq --exit-status '.value | 2 * ((.EndpointToHostId | keys) - .LiveNodes | length) < (.EndpointToHostId | length)' >/dev/null
