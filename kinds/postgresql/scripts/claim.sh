#!/bin/sh
# The server that creates the database first claims this with an empty key, which never expires. If that
# server dies, or misses etcd's answer, all servers wait for a database that nobody creates.
claim=/service/main/initialize

# idle_claim prints the revision of the claim if all servers are there, and none has a database or creates one.
idle_claim() {
  etcdctl get --prefix --print-value-only /service/main/members/ |
    jq -es --argjson servers "$PLEIAD_SERVER_COUNT" '
      all(.state == "stopped" and .role == "uninitialized") and (map(select(.tags.nofailover | not)) | length) == $servers' >/dev/null &&
    etcdctl get $claim --write-out json | jq '.kvs[]? | select(.value == null) | .mod_revision'
}

# release_abandoned_claim looks every 30 seconds, and deletes a claim that was idle twice. A server that works
# on it says so sooner, or else drops out of the members.
release_abandoned_claim() {
  last=/run/postgresql-claim
  [ -e $last ] || : >$last
  [ -z "$(find $last -newermt '30 seconds ago')" ] || return 0

  before=$(cat $last)
  now=$(idle_claim) || now=
  echo "$now" >$last

  if [ -n "$now" ] && [ "$now" = "$before" ]; then
    printf 'mod("%s") = "%s"\n\ndel %s\n\n\n' $claim "$now" $claim | etcdctl txn >/dev/null
  fi
}
