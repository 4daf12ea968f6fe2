#!/bin/sh
. scripts/api.sh
. scripts/acl.sh
allow_sign_in
has_consul || exit 0

consul_policy() {
  id=$(query consul acl/policies --arg name "$1" '.[] | select(.Name == $name) | "/" + .ID') &&
    jq --null-input --arg name "$1" --arg rules "$2" '{Name: $name, Rules: $rules}' | consul PUT "acl/policy$id" --data @-
}

# Consul's agents and Nomad share this token.
agent_token() {
  request /etc/consul.d/acl/agent-token GET http://127.0.0.1:8500/v1/acl/token/self ||
    jq --raw-input '{SecretID: ., Description: "The agents of Consul and Nomad", Policies: [{Name: "pleiad-agent"}]}' \
      /etc/consul.d/acl/agent-token | consul PUT acl/token --data @-
}

# Consul's ACLs begin to work a moment after its first election.
within 30 consul_policy pleiad-agent '
  agent_prefix "" { policy = "read" }
  key_prefix "" { policy = "read" }
  node_prefix "" { policy = "write" }
  service_prefix "" { policy = "write" }'
within 30 agent_token

# DNS queries use the anonymous token.
within 30 consul_policy pleiad-dns '
  node_prefix "" { policy = "read" }
  service_prefix "" { policy = "read" }'
within 30 consul PUT acl/token/00000000-0000-0000-0000-000000000002 --data '{"Policies": [{"Name": "pleiad-dns"}]}'
