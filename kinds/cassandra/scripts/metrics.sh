#!/bin/sh
set -e
. /usr/local/lib/cassandra/node.sh

# A name such as type=ClientRequest,scope=Read,name=Latency becomes cassandra_client_request_latency_count{scope="Read"}.
for pattern in 'type=ClientRequest,scope=Read' 'type=ClientRequest,scope=Write' type=Client type=CommitLog type=Compaction type=Storage; do
  echo "{\"type\": \"read\", \"mbean\": \"org.apache.cassandra.metrics:$pattern,name=*\"}"
done | paste -sd , | { jmx "[$(cat)]"; } | jq --raw-output '
  def snake: gsub("(?<a>[a-z0-9])(?<b>[A-Z])"; "\(.a)_\(.b)") | ascii_downcase | gsub("[^a-z0-9_]"; "_");

  [.[].value // {} | to_entries[]
    | (.key | sub(".*?:"; "") | split(",") | map(split("=") | {(.[0]): .[1]}) | add) as $bean
    | .value | to_entries[] | select((.key | IN("Count", "Value", "50thPercentile", "99thPercentile")) and (.value | type) == "number")
    | ("cassandra_\($bean.type)_\($bean.name)_\(.key)" | snake | sub("_value$"; "")) + (if $bean.scope then "{scope=\"\($bean.scope)\"}" else "" end) + " \(.value)"]
  | sort[]'

echo "cassandra_members $(members)"
echo "cassandra_members_down $(down_members | wc -l)"
