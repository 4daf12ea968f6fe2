#!/bin/bash
# Succeeds if this node reaches most members.
storage=/jolokia/read/org.apache.cassandra.db:type=StorageService

# This script runs every second, and curl and jq would cost a fortieth of a core. So the usual case starts no program.
reaches_all() {
  read -r login </run/cassandra/jolokia.basic
  printf 'GET %s/UnreachableNodes HTTP/1.0\r\nAuthorization: Basic %s\r\n\r\n' $storage "$login" >&3
  read -r -d '' -t 0.3 answer <&3

  [[ $answer == *'"value":[]'* ]]
}

reaches_all 3<>/dev/tcp/127.0.0.1/8778 && exit

curl --silent --fail --noproxy '*' --max-time 0.6 --config /run/cassandra/jolokia.curl \
  http://127.0.0.1:8778$storage/LiveNodes,EndpointToHostId |
  jq --exit-status '.value | 2 * ((.EndpointToHostId | keys) - .LiveNodes | length) < (.EndpointToHostId | length)' >/dev/null
