#!/bin/sh
# The functions that all scripts share.
set -eu
nomad_token=/etc/nomad.d/acl/token
[ -e $nomad_token ] || nomad_token=/var/lib/nomad/client/secret-id

# request TOKEN-FILE METHOD URL [CURL-OPTION...] prints the answer, or fails with it. The token
# reaches curl through a descriptor, because everyone can read a command's arguments.
request() (
  file=$1 method=$2 url=$3
  shift 3
  answer=$(curl --silent --show-error --fail-with-body --noproxy '*' --max-time 8 --cacert /etc/nomad.d/tls/ca.pem \
    --header @/dev/fd/3 --request "$method" "$@" "$url" 3<<END
${file:+Authorization: Bearer $(cat "$file")}
END
  ) || { echo "$method $url: $answer" >&2; exit 1; }
  printf '%s\n' "$answer"
)

# nomad and consul take METHOD PATH [CURL-OPTION...], and call the node's own agent.
nomad() (method=$1 path=$2; shift 2; request $nomad_token "$method" "https://127.0.0.1:4646/v1/$path" "$@")
consul() (method=$1 path=$2; shift 2; request /etc/consul.d/acl/token "$method" "http://127.0.0.1:8500/v1/$path" "$@")

has_consul() { [ -e /etc/consul.d/agent.hcl ]; }

# query nomad|consul PATH [JQ-OPTION...] FILTER fails if the request does, which a pipe would hide.
query() (
  answer=$("$1" GET "$2") || exit
  shift 2
  printf '%s\n' "$answer" | jq --raw-output "$@"
)

# within SECONDS COMMAND... repeats a command until it succeeds, and shows only its last error.
within() {
  deadline=$(($(date +%s) + $1))
  shift
  until error=$("$@" 2>&1 >/dev/null); do
    [ "$(date +%s)" -lt $deadline ] || { echo "${error:-"$* did not succeed in time"}" >&2; return 1; }
    sleep 0.2
  done
}

# agent_answers succeeds even if the agent has no leader.
agent_answers() { request "" GET "https://127.0.0.1:4646/v1/agent/health?type=none" --max-time 3; }

# client_ids NAME prints the ids under which a client is registered.
client_ids() { query nomad nodes --arg name "$1" '.[] | select(.Name == $name).ID'; }

# peer_id nomad|consul ADDRESS:PORT prints a server's id in Raft, or nothing if it is no peer.
peer_id() { query "$1" operator/raft/configuration --arg peer "$2" '.Servers[] | select(.Address == $peer).ID'; }

# remove_peer nomad|consul ADDRESS:PORT
remove_peer() { id=$(peer_id "$1" "$2") && { [ -z "$id" ] || "$1" DELETE "operator/raft/peer?id=$id"; }; }

# forget_in_consul NAME removes a node and its services from the catalog.
forget_in_consul() {
  has_consul || return 0
  known=$(query consul agent/members --arg name "$1" 'any(.Name == $name)')
  [ "$known" = false ] || consul PUT "agent/force-leave/$1?prune" >/dev/null
}
