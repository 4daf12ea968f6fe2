#!/bin/sh
# Adds this node to etcd, as a learner until it has caught up, so that the quorum never depends on
# a member that does not run yet. Patroni then joins by itself.
. scripts/common.sh
export ETCDCTL_ENDPOINTS="$PLEIAD_LEADER:2379"
add() {
  id=$(member "$PLEIAD_ADDRESS") || return
  [ -n "$id" ] || etcdctl member add "$PLEIAD_NAME" --learner --peer-urls "https://$PLEIAD_ADDRESS:2380"
}
promote() { etcdctl member list | grep -q "^$id, .*, false$" || etcdctl member promote "$id"; }

await add
id=$(member "$PLEIAD_ADDRESS")
peers=$(etcdctl member list --write-out json | jq -er --arg name "$PLEIAD_NAME" '[.members[] | "\(.name // $name)=\(.peerURLs[0])"] | join(",")')
printf 'ETCD_INITIAL_CLUSTER_STATE=existing\nETCD_INITIAL_CLUSTER=%s\n' "$peers" >/etc/etcd/members.env
systemctl start etcd.service
await promote
