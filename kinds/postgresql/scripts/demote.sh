#!/bin/sh
. scripts/common.sh
remove() {
  id=$(member "$PLEIAD_SUBJECT_ADDRESS") || return
  [ -z "$id" ] || etcdctl member remove "$id"
}
[ "$PLEIAD_SUBJECT_NAME" != "$PLEIAD_NAME" ] || exit 0
if [ "$PLEIAD_SUBJECT_GONE" = false ]; then
  # This spares etcd an election, and fails if the subject does not lead it.
  own=$(member "$PLEIAD_ADDRESS")
  ETCDCTL_ENDPOINTS=$PLEIAD_SUBJECT_ADDRESS:2379 etcdctl move-leader "$own" >/dev/null 2>&1 || true
fi
await remove
