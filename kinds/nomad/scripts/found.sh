#!/bin/sh
# Only founders expect peers. A server that joins later can therefore never start a second cluster.
. scripts/api.sh
echo "server { bootstrap_expect = $PLEIAD_SERVER_COUNT }" | install --mode 0644 /dev/stdin /etc/nomad.d/found.hcl
if has_consul; then
  echo "bootstrap_expect = $PLEIAD_SERVER_COUNT" | install --mode 0644 /dev/stdin /etc/consul.d/found.hcl
fi

# Nomad gives its management token to whoever asks first, and clients pass requests on. So only the
# servers reach each other until that is settled.
nft --file - <<END
table inet pleiad-founding
delete table inet pleiad-founding
table inet pleiad-founding {
  chain input {
    type filter hook input priority filter
    iif != lo tcp dport { 4646, 4647 } ip saddr { $(echo "$PLEIAD_SERVER_NODES" | tr ' ' ,) } accept
    iif != lo tcp dport { 4646, 4647 } drop
  }
}
END
systemctl start consul nomad-server

# All founders have the same token, and send it as soon as there is a leader.
bootstrap() {
  printf '{"BootstrapSecret": "%s"}' "$(cat $nomad_token)" | request "" POST https://127.0.0.1:4646/v1/acl/bootstrap --data @- ||
    nomad GET acl/token/self
}
within 110 bootstrap
nft delete table inet pleiad-founding
