#!/bin/sh
# What all scripts know about their node, and how they ask its Cassandra.
. /etc/cassandra/node.env

# state has what must move with the data:
#   rack      the node's rack, which can never change
#   address   where it last ran
#   cluster   the cluster that it last served
#   joined    exists once the node has its share
#   replaces  the lost member whose share it takes
#   accounts  the checksum of the accounts that it last applied
state=/data/state
run=${CASSANDRA_RUN:-/run/cassandra}
storage=org.apache.cassandra.db:type=StorageService

fail() {
  echo "$*" >&2
  exit 1
}

# remember NAME VALUE writes a file of the state so that it outlasts a loss of power.
remember() {
  mkdir -p $state
  echo "$2" >"$state/.$1"
  sync "$state/.$1"
  mv "$state/.$1" "$state/$1"
  sync $state
}

recall() { cat "$state/$1" 2>/dev/null || true; }

# jmx REQUEST [SECONDS] sends a request to Jolokia, and prints the answer.
jmx() {
  curl --silent --show-error --fail --noproxy '*' --max-time "${2:-${JMX_SECONDS:-10}}" --config "$run/jolokia.curl" --json "$1" http://127.0.0.1:8778/jolokia/
}

# value FILTER applies a filter to the value in an answer, and fails if that has an error or is missing.
value() {
  jq --raw-output --null-input "input | if .status == 200 then .value | $1 else .error + \"\\n\" | halt_error end"
}

# ask ATTRIBUTES FILTER reads attributes of the storage service, separated by commas.
ask() {
  jmx "{\"type\": \"read\", \"mbean\": \"$storage\", \"attribute\": [\"$(echo "$1" | sed 's/,/","/g')\"]}" | value "$2"
}

# holds ATTRIBUTES CONDITION succeeds if the attributes meet a condition.
holds() { [ "$(ask "$@")" = true ]; }

# call MBEAN OPERATION [ARGUMENT...] runs an operation for as long as it takes.
call() {
  jmx "$(jq --null-input '$ARGS.positional | {type: "exec", mbean: .[0], operation: .[1], arguments: .[2:]}' --args "$@")" 0 | value 'values'
}

# assign MBEAN ATTRIBUTE VALUE
assign() {
  jmx "{\"type\": \"write\", \"mbean\": \"$1\", \"attribute\": \"$2\", \"value\": \"$3\"}" | value empty
}

is_serving() {
  holds OperationMode,NativeTransportRunning '.OperationMode == "NORMAL" and .NativeTransportRunning'
}

members() { ask EndpointToHostId '.EndpointToHostId | length'; }

# down_members prints their addresses. Cassandra's own list of unreachable nodes also has those that have left in the last three days.
down_members() { ask EndpointToHostId,LiveNodes '(.EndpointToHostId | keys) - .LiveNodes | .[]'; }

all_are_up() { down=$(down_members) && [ -z "$down" ]; }

# lost_members ADDRESSES prints the members that are down, and have none of these addresses.
lost_members() { ask EndpointToHostId,LiveNodes "(.EndpointToHostId | keys) - .LiveNodes - (\"$1\" | split(\" \")) | .[]"; }

# keyspaces prints those of the users.
keyspaces() { ask NonSystemKeyspaces '.NonSystemKeyspaces[] | select(test("^(pleiad|system_(auth|distributed|traces))$") | not)'; }

# copies_of KEYSPACE prints its replication factor.
copies_of() {
  call $storage getKeyspaceReplicationInfo "$1" | sed -n 's/.*\(dc1\|replication_factor\)=\([0-9]*\).*/\2/p'
}

# copies_for NODES prints the replication factor that suits a cluster.
copies_for() { echo $(($1 < 3 ? $1 : 3)); }

# cql_as USER PASSWORD HOST runs the statements on the standard input.
cql_as() (
  umask 077
  home=$(mktemp -d)
  trap 'rm -r "$home"' EXIT
  printf '[PlainTextAuthProvider]\nusername = %s\npassword = %s\n' "$1" "$2" >"$home/credentials"
  cat >"$home/statements"

  HOME=$home SSL_CERTFILE=/etc/cassandra/tls/ca.pem cqlsh --ssl --credentials "$home/credentials" \
    --connect-timeout 10 --request-timeout "${CQL_SECONDS:-60}" --file "$home/statements" "$3" >"$home/output" || exit

  sed '1{/^WARNING: cqlsh was built against/d}' "$home/output"
)

# cql [HOST] runs the statements on the standard input as the superuser.
cql() {
  cql_account=$(grep -m 1 ' admin ' /etc/cassandra/accounts)
  cql_as "${cql_account%% *}" "${cql_account##* }" "${1:-127.0.0.1}"
}

# rows [HOST] is like cql, and prints each row of SELECT JSON on a line.
rows() {
  rows_table=$({ echo 'PAGING OFF;' && cat; } | cql "$@") || return
  echo "$rows_table" | sed -n 's/^ *{/{/p'
}
