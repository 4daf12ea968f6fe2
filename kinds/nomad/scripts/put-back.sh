#!/bin/sh
. scripts/api.sh
. scripts/acl.sh
. scripts/token.sh
reset=/var/lib/nomad/server/acl-bootstrap-reset api=https://127.0.0.1:4646/v1

# While the reset file exists, Nomad gives a management token to whoever asks first. So this server
# takes no requests from others for that moment. Raft uses the connections that the leader has opened.
# The rule expires by itself if the script is killed.
shut_others_out() {
  trap 'rm -f $reset; nft delete table inet pleiad-bootstrap' EXIT
  nft --file - <<END
table inet pleiad-bootstrap
delete table inet pleiad-bootstrap
table inet pleiad-bootstrap {
  set closed { typeof tcp dport; timeout 30s; elements = { 4646, 4647 }; }
  chain input { type filter hook input priority filter; iif != lo tcp dport @closed drop; }
}
END
  sleep 1 # for the requests that have already arrived
}

# bootstrap FILE creates a management token with the secret in a file.
bootstrap() (
  ask() { jq --raw-input '{BootstrapSecret: .}' "$1" | request "" POST $api/acl/bootstrap --data @- >/dev/null; }
  refusal=$(ask "$1" 2>&1) && exit
  index=$(echo "$refusal" | sed -n 's/.*reset index: \([0-9]*\).*/\1/p')
  [ -n "$index" ] || { echo "$refusal" >&2 && exit 1; }
  shut_others_out
  echo "$index" | install --mode 0644 /dev/stdin $reset
  ask "$1"
)

# promote uses a second token to make Pleiad's own a management token again.
promote() (
  second=$(mktemp -p /run)
  trap 'rm "$second"' EXIT
  cat /proc/sys/kernel/random/uuid >"$second"
  id=$(query nomad acl/token/self .AccessorID)
  bootstrap "$second"
  query nomad acl/token/self '{AccessorID, Name, Global, Type: "management"}' | request "$second" POST "$api/acl/token/$id" --data @-
  nomad DELETE "acl/token/$(request "$second" GET $api/acl/token/self | jq --raw-output .AccessorID)"
) >/dev/null

# A client that is down meanwhile gets a new identity from the remedy restart.
# Nomad passes the caller's token on to the client, where a contributor can be root. So this uses one
# with few rights, and deletes its policy afterwards.
renew_identities() (
  ready() { query nomad nodes '.[] | select(.Status == "ready").ID'; }
  all_ready() { [ "$(ready | wc -l)" -ge "$PLEIAD_CLIENT_COUNT" ]; }
  within 60 all_ready || true
  ids=$(ready)
  token=$(mktemp -p /run)
  trap 'rm "$token"; nomad DELETE acl/policy/pleiad-renewal >/dev/null' EXIT
  put_policy pleiad-renewal 'node { policy = "write" }'
  nomad POST acl/token --data '{"Name": "pleiad-renewal", "Type": "client", "Policies": ["pleiad-renewal"], "ExpirationTTL": "2m"}' |
    jq --raw-output .SecretID >"$token"
  for id in $ids; do within 15 request "$token" POST $api/client/identity/renew --data "{\"NodeID\": \"$id\"}"; done
  rm /var/lib/nomad/stale-identities
)

case $(token_type) in
  deleted) bootstrap $nomad_token ;;
  client) promote ;;
esac
allow_sign_in
[ ! -e /var/lib/nomad/stale-identities ] || renew_identities
