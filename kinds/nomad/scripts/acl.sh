#!/bin/sh
# allow_sign_in lets Nomad exchange Pleiad's tokens for its own, with the rights of the user's role.
allow_sign_in() {
  put_policy pleiad-viewer '
    namespace "*" {
      policy       = "read"
      capabilities = ["read-logs"]
    }
    node { policy = "read" }
    node_pool "*" { policy = "read" }
    plugin { policy = "read" }'
  put_policy pleiad-contributor '
    namespace "*" {
      policy = "write"
      variables {
        path "*" { capabilities = ["list", "read", "write", "destroy"] }
      }
    }
    node { policy = "read" }
    node_pool "*" { policy = "read" }
    plugin { policy = "read" }'
  nomad POST acl/auth-method --data @/etc/nomad.d/acl/auth-method.json >/dev/null
  bound=$(query nomad acl/binding-rules '.[] | select(.AuthMethod == "pleiad").Description')
  bind_role viewer policy pleiad-viewer
  bind_role contributor policy pleiad-contributor
  bind_role owner management ""
}

put_policy() {
  jq --null-input --arg name "$1" --arg rules "$2" '{Name: $name, Rules: $rules}' | nomad POST "acl/policy/$1" --data @- >/dev/null
}

# Nomad chooses the ids of binding rules, so the description identifies them.
bind_role() {
  echo "$bound" | grep -qxF "pleiad:$1" || nomad POST acl/binding-rule --data @- >/dev/null <<END
{"AuthMethod": "pleiad", "Description": "pleiad:$1", "Selector": "\"pleiad:$1\" in list.groups", "BindType": "$2", "BindName": "$3"}
END
}
