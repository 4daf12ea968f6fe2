#!/bin/sh
# Succeeds once the server has a vote, so that another one can leave.
. scripts/api.sh
has_vote() {
  voters=$(query "$1" operator/raft/configuration '.Servers[] | select(.Voter).Address')
  echo "$voters" | grep -qxF "$PLEIAD_ADDRESS:$2" || { echo "the server has no vote in $1 yet" >&2; exit 1; }
}
has_vote nomad 4647
if has_consul; then has_vote consul 8300; fi
