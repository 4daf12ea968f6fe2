#!/bin/sh
. scripts/api.sh
. scripts/token.sh
[ ! -e /var/lib/nomad/stale-identities ] || exec echo new identities for the clients

# Only Nomad's own leader looks further, because only it can reset the bootstrap.
leader=$(request "" GET https://127.0.0.1:4646/v1/status/leader)
[ "$leader" = "\"$PLEIAD_ADDRESS:4647\"" ] || exit 0

type=$(token_type)
[ "$type" = management ] || exec echo the management token
query nomad acl/auth-methods '["pleiad"] - [.[]?.Name] | "the auth method " + .[]'
query nomad acl/policies '["pleiad-viewer", "pleiad-contributor"] - [.[]?.Name] | "the policy " + .[]'
query nomad acl/binding-rules '["pleiad:viewer", "pleiad:contributor", "pleiad:owner"] - [.[]? | select(.AuthMethod == "pleiad").Description]
  | "the binding rule " + .[]'
