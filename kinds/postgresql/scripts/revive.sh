#!/bin/bash
# Makes this node the only member of etcd, and the primary of a new lineage.
. scripts/common.sh
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh
. scripts/history.sh
. scripts/replay.sh
work=/data/reviving new=$data

# stop_patroni waits only for PostgreSQL, because without a quorum Patroni takes half a minute to stop.
stop_patroni() {
  systemctl stop --no-block patroni.service
  stop_replay fast 2>/dev/null || true # Patroni's server, or that of an earlier run
  systemctl kill --signal KILL patroni.service 2>/dev/null || true
  systemctl stop patroni.service
}

# catch_up replays the saved changes that had not reached this node. Only a standby knows how far its files
# are, and PostgreSQL refuses changes that do not continue them.
catch_up() {
  [[ $(control 'Database cluster state') =~ ^(shut down in|in archive)\ recovery$ ]] || return
  await pleiad-agent changes await && [ -n "$output" ] || return
  replay_log "$output" || { tail -n 5 $work/log >&2 && return 1; }
}

begin_lineage() {
  install -d -o postgres -g postgres -m 700 $work
  rm -f $data/postmaster.pid $data/standby.signal
  catch_up || replay --recovery_target_timeline=current || fail_replay
  end_replay
}

# leave_old_members rebuilds etcd from its keys. After a crash, --force-new-cluster can drop entries that the member has
# applied, so that new members would differ from it. The new identity also shuts out the former members.
leave_old_members() {
  etcd=/var/lib/etcd peer=https://$PLEIAD_ADDRESS:2380
  systemctl stop --no-block etcd.service
  systemctl kill --signal KILL etcd.service 2>/dev/null || true
  systemctl stop etcd.service

  if [ ! -d $etcd/rebuilt ]; then # otherwise an earlier run has begun to delete the original
    rm -rf $etcd/rebuilding
    etcdutl snapshot restore $etcd/data/member/snap/db --skip-hash-check --data-dir $etcd/rebuilding --name "$PLEIAD_NAME" \
      --initial-cluster "$PLEIAD_NAME=$peer" --initial-advertise-peer-urls "$peer" --initial-cluster-token "$(date +%s%N)"
    chown --recursive etcd: $etcd/rebuilding
    sync --file-system $etcd
    mv $etcd/rebuilding $etcd/rebuilt
  fi
  rm -rf $etcd/data
  mv $etcd/rebuilt $etcd/data

  systemctl start etcd.service
  await etcdctl endpoint health
}

# forget_servers spares the wait until their keys expire. The other servers are off, but replicas may still run.
forget_servers() {
  names=$(etcdctl get --prefix /service/main/members/ --write-out json |
    jq -r '.kvs[]? | select(.value | @base64d | fromjson | .tags.nofailover | not) | .key | @base64d') || return
  for key in /service/main/leader $names; do etcdctl del "$key" || return; done
}

[ -e $data/global/pg_control ] || { echo "this node has no complete copy of the database" >&2 && exit 1; }
cd /
stop_patroni
trap 'rm -rf $work' EXIT
[ "$(lineage_of $data)" = "$PLEIAD_RESTORE_ID" ] || begin_lineage
leave_old_members

stop_databases
await etcdctl put /recovered "$PLEIAD_RESTORE_ID"
announce_lineage $data
await forget_servers
lead
