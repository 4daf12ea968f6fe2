#!/bin/sh
# Succeeds if this node reaches more members than it misses. It runs every second, so it starts few programs.
curl --silent --fail --noproxy '*' --max-time 0.9 --config /run/cassandra/jolokia.curl \
  http://127.0.0.1:8778/jolokia/read/org.apache.cassandra.db:type=StorageService/LiveNodes,UnreachableNodes |
  awk -F '[][]' '{ for (i = 1; i < NF; i++) { if ($i ~ /"LiveNodes":$/) live = split($(i + 1), _, ","); if ($i ~ /"UnreachableNodes":$/) down = split($(i + 1), _, ",") } }
    END { exit !(live > down) }'
