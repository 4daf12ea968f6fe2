#!/bin/sh
# Only founders expect peers. A server that joins later can therefore never start a second cluster.
. scripts/api.sh
echo "server { bootstrap_expect = $PLEIAD_SERVER_COUNT }" | install --mode 0644 /dev/stdin /etc/nomad.d/found.hcl
if has_consul; then
  echo "bootstrap_expect = $PLEIAD_SERVER_COUNT" | install --mode 0644 /dev/stdin /etc/consul.d/found.hcl
fi
systemctl start consul nomad-server

# The first request chooses the management token, so all founders send theirs, which is the same,
# as soon as there is a leader. If a stranger is faster, the cluster never becomes ready.
bootstrap() {
  jq --raw-input '{BootstrapSecret: .}' $nomad_token | request "" POST https://127.0.0.1:4646/v1/acl/bootstrap --data @- ||
    nomad GET acl/token/self
}
within 110 bootstrap
