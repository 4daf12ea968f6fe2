#!/bin/sh
# In synchronous mode, a server can take over only once Patroni counts it in the quorum.
. scripts/common.sh
cluster=$(patroni /cluster)
# The primary would look at its standbys only with its next cycle. A patch that changes nothing starts one.
wake_primary() {
  primary=$(echo "$cluster" | jq -er '.members[] | select(.role == "leader") | .host') &&
    patroni_on "$primary" /config --request PATCH --data '{"absent": null}' --output /dev/null
}
for address in $PLEIAD_SERVER_NODES; do
  role=$(echo "$cluster" | jq -r --arg address "$address" '.members[] | select(.host == $address) | .role')
  case "$role $PLEIAD_SETTING_SYNCHRONOUS" in
    "leader "* | "quorum_standby true" | "replica false") ;;
    *)
      wake_primary || true
      echo "the server $address cannot take over yet" >&2 && exit 1
      ;;
  esac
done
