#!/bin/sh
# Adds this master to the list that run-mesos-master follows. Its service starts after this script,
# when the others have the new quorum. It starts without a log, and copies that from a quorum.
. scripts/mesos.sh

# The second master has no quorum to copy from, so it votes with an empty log. That is safe: every
# quorum of two masters includes the first, and the third copies from both. A master that cannot
# reach ZooKeeper creates such a log as "mesos-log initialize" does, which not all packages have.
create_empty_log() {
  systemd-run --quiet --collect --unit mesos-log --uid mesos \
    mesos-master --ip=127.0.0.1 --hostname=localhost --port=5055 --work_dir=/data --quorum=1 --zk=zk://127.0.0.1:2181/none
  until curl --silent --noproxy '*' --max-time 5 'http://127.0.0.1:5055/metrics/snapshot?timeout=2secs' | grep -q 'log\\*/recovered":1'; do sleep 0.5; done
  systemctl stop mesos-log.service
}

quorum_of() { curl -K /etc/mesos/curlrc --fail --max-time 5 "https://$1:5050/flags" | jq -r .flags.quorum; }

others_have_quorum() {
  masters=$(zk list /pleiad/masters) || return
  quorum=$(($(echo "$masters" | wc -w) / 2 + 1))
  for master in $masters; do
    [ "$master" = "$PLEIAD_ADDRESS" ] || [ "$(quorum_of "$master")" = "$quorum" ] || return
  done
}

masters=$(zk list /pleiad/masters)
if ! echo "$masters" | grep -qwF "$PLEIAD_ADDRESS"; then
  systemctl stop mesos-log.service 2>/dev/null || true # from an earlier attempt
  rm -rf /data/replicated_log
  [ "$(echo "$masters" | wc -w)" != 1 ] || create_empty_log
  zk set "/pleiad/masters/$PLEIAD_ADDRESS"
fi
until others_have_quorum; do sleep 1; done
