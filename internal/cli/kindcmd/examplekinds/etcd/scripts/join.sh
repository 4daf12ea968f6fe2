#!/bin/sh
# Joins without a vote, and gets it after catching up. Each part looks first, because the script may run again.
. scripts/common.sh
export ETCDCTL_ENDPOINTS="https://$PLEIAD_LEADER:2379"

own=$(member "$PLEIAD_ADDRESS")
if [ -z "$own" ]; then
  # etcd refuses a change for some seconds after the last one.
  retry 60 etcdctl member add "$PLEIAD_NAME" --learner --peer-urls "https://$PLEIAD_ADDRESS:2380"
  own=$(member "$PLEIAD_ADDRESS")
fi

case $own in *", unstarted,"*)
  systemctl stop etcd.service
  rm -rf /data/etcd # an earlier member's data; the majority that has admitted this node has it too
  peers=$(etcdctl member list | awk -F ', ' -v name="$PLEIAD_NAME" '{print ($3 ? $3 : name) "=" $4}' | paste -s -d ,)
  start_with ETCD_INITIAL_CLUSTER_STATE=existing "ETCD_INITIAL_CLUSTER=$peers"
  ;;
esac

systemctl start etcd.service
[ "${own##*, }" = false ] || retry 120 etcdctl member promote "${own%%,*}"
